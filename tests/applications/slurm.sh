#!/usr/bin/env bash
# Slurm's accounting: slurmdbd creates its tables and procedures, sacctmgr changes the tree of accounts, jobs are rolled up and
# reported, and slurmdbd checks the tables at a second start. Usage: slurm.sh PORT DATABASE
set -euo pipefail
cd "$(mktemp -d -p /run/data)"
export SLURM_CONF=$PWD/slurm.conf
printf '%s\n' AuthType=auth/none DbdHost=localhost SlurmUser=root "PidFile=$PWD/dbd.pid" "LogFile=$PWD/dbd.log" \
  StorageType=accounting_storage/mysql StorageHost=127.0.0.1 "StoragePort=$1" "StorageLoc=$2" StorageUser=root >slurmdbd.conf
chmod 600 slurmdbd.conf
printf '%s\n' AuthType=auth/none ClusterName=one SlurmctldHost=localhost AccountingStorageType=accounting_storage/slurmdbd >slurm.conf

# slurmdbd can hang when it gets SIGTERM soon after its start.
stop() { { kill -KILL "$dbd" && wait "$dbd"; } 2>/dev/null || true; }
trap stop EXIT

start() {
  slurmdbd -D >/dev/null 2>&1 &
  dbd=$!
  until sacctmgr list cluster >/dev/null 2>&1; do
    kill -0 $dbd || { cat dbd.log; exit 1; }
    sleep 0.1
  done
}
manage() { sacctmgr -i -P "$@"; }
tree() { manage list associations tree format=cluster,account,user,share,maxjobs,maxwall,grptres,qos; }

start
manage add cluster one
manage add cluster two
manage add qos fast priority=10 maxwall=60
manage add account science description="Ann's group" organization=lab fairshare=50 maxjobs=10
manage add account physics,biology parent=science grptres=cpu=100
manage add account arts
manage add user ann,bob account=physics
manage add user root account=biology
manage add coordinator account=science names=ann
manage modify account science set qos+=fast maxwall=120
manage modify user bob set maxjobs=2
manage modify account biology set parent=arts
manage add resource matlab count=20 server=flex type=license cluster=one percentallowed=50
tree
manage list user withcoordinator format=user,defaultaccount,coordinators | sort
manage list resource withclusters

# What a controller would have reported: four CPUs, and three jobs on 1 January 2024.
mariadb --no-defaults -h127.0.0.1 -P"$1" "$2" -e "SET sql_mode = '', @t = 1704067200;
  INSERT INTO one_event_table (time_start, cluster_nodes, reason, tres) VALUES (@t, 'n1', 'up', '1=4');
  INSERT INTO one_job_table (id_job, job_name, account, id_assoc, \`partition\`, state, time_submit, time_eligible, time_start, time_end, tres_alloc)
    SELECT n, 'job', acct, id_assoc, 'main', 3, @t, @t, @t + n * 1000, @t + n * 5000, '1=1'
    FROM (SELECT 1 n, 'ann' name UNION SELECT 2, 'bob' UNION SELECT 3, 'root') j JOIN one_assoc_table ON user = name AND acct <> 'root'"
manage rollup 2024-01-01 2024-01-03
sacct -aP -S 2024-01-01 -E 2024-01-02 -o jobid,account,state,start,elapsed,alloctres
for report in 'cluster utilization' 'cluster accountutilizationbyuser' 'user topusage' 'job sizesbyaccount'; do
  # shellcheck disable=SC2086 # two words
  sreport -nP $report start=2024-01-01 end=2024-01-02
done

manage delete user bob
manage delete qos fast
manage dump two file=two.cfg
manage delete cluster two
manage load two.cfg 2>&1 | grep -v usec=
stop
start
tree
manage list transactions format=action,actor | sort | uniq -c
# Advice about InnoDB's settings and clients that have left are not about statements.
grep -E 'error|fatal' dbd.log | grep -vE 'Database settings not recommended|Connection reset by peer' | cut -d ' ' -f 2- || true
