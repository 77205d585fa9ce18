# An image of the binary alone. `make image` builds it, or with a binary in DIRECTORY: docker build -t scree -f deploy/Dockerfile DIRECTORY
FROM scratch AS directories
WORKDIR /root/tmp

FROM scratch
# /tmp is for temporary files of `scree import`. It belongs to the user of deploy/kubernetes.yaml; root can write to it too.
COPY --from=directories --chown=65532:65532 /root/ /
WORKDIR /data
COPY scree /scree
VOLUME /data
# MySQL, Arrow Flight SQL, console
EXPOSE 4000 8815 12321
STOPSIGNAL SIGTERM
ENTRYPOINT ["/scree"]
CMD ["playground", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "127.0.0.1"]
