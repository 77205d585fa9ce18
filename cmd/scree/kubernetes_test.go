package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// kubernetesObject has the fields of Services, workloads and disruption budgets that the test reads.
type kubernetesObject struct {
	Kind     string
	Metadata struct{ Name string }
	Spec     struct {
		Replicas       int
		PodManagement  string `yaml:"podManagementPolicy"`
		MaxUnavailable int    `yaml:"maxUnavailable"`
		PublishAll     bool   `yaml:"publishNotReadyAddresses"`
		ServiceName    string `yaml:"serviceName"`
		Selector       struct {
			Labels map[string]string `yaml:"matchLabels"`
		}
		Claims   []struct{ Metadata struct{ Name string } } `yaml:"volumeClaimTemplates"`
		Template struct {
			Spec struct {
				Affinity   map[string]any
				Grace      int `yaml:"terminationGracePeriodSeconds"`
				Containers []struct {
					Args      []string
					Env       []struct{ Name string }
					Resources struct{ Requests, Limits map[string]string }
					Probe     struct {
						Get struct {
							Scheme, Path string
							Port         int
						} `yaml:"httpGet"`
					} `yaml:"readinessProbe"`
					Lifecycle struct {
						PreStop struct{ Exec struct{ Command []string } } `yaml:"preStop"`
					}
					Mounts []map[string]string `yaml:"volumeMounts"`
				}
			}
		}
	}
}

func TestKubernetesWorkloads(t *testing.T) {
	ofNodes := checkKubernetes(t, "kubernetes.yaml", "scree-sql", map[string]int{"node": 1})
	for _, object := range checkKubernetes(t, "kubernetes-roles.yaml", "scree", map[string]int{"pd": 1, "store": 1, "gateway": 1}) {
		require.NotContains(t, ofNodes, object, "applying the wrong file would change a running cluster")
	}
}

// checkKubernetes checks a file whose clients connect to service, and returns the kinds and names of its objects.
func checkKubernetes(t *testing.T, file, service string, wantBudgets map[string]int) (objects []string) {
	f, err := os.Open("../../deploy/" + file)
	require.NoError(t, err)
	defer f.Close()
	var workloads []kubernetesObject
	budgets, publishesAll := map[string]int{}, map[string]bool{}
	for dec := yaml.NewDecoder(f); ; {
		var o kubernetesObject
		err := dec.Decode(&o)
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		objects = append(objects, o.Kind+"/"+o.Metadata.Name)
		switch o.Kind {
		case "Service":
			publishesAll[o.Metadata.Name] = o.Spec.PublishAll
		case "PodDisruptionBudget":
			budgets[o.Spec.Selector.Labels["role"]] = o.Spec.MaxUnavailable
		default:
			workloads = append(workloads, o)
		}
	}
	require.Equal(t, wantBudgets, budgets)
	types := map[string]string{"pd": setting.PD, "store": setting.Store, "gateway": setting.Gateway, "node": setting.Gateway}
	ports := map[string]int{"pd": 2379, "store": 20180, "gateway": 10080, "node": 10080}
	require.Len(t, workloads, len(budgets), "workloads are updated concurrently, so each role must have one")
	for _, w := range workloads {
		name, pod := w.Metadata.Name, w.Spec.Template.Spec
		c, role := pod.Containers[0], w.Spec.Selector.Labels["role"]
		require.Contains(t, pod.Affinity, "podAntiAffinity", name)
		require.Contains(t, c.Resources.Requests, "cpu", name)
		require.Contains(t, c.Resources.Limits, "memory", "%s would size itself by the node's memory", name)
		require.Equal(t, instances.Instance{Type: types[role]}.Path("/ready"), c.Probe.Get.Path, name)
		require.Equal(t, "HTTPS", c.Probe.Get.Scheme, name)
		require.Contains(t, c.Env, struct{ Name string }{"SCREE_SECRET"}, name)
		require.Equal(t, ports[role], c.Probe.Get.Port, name)
		require.Contains(t, c.Mounts, map[string]string{"name": "tmp", "mountPath": "/tmp"}, name)
		require.Len(t, w.Spec.Claims, 1, "the data directory of %s must outlive its pod", name)
		require.Contains(t, c.Mounts, map[string]string{"name": w.Spec.Claims[0].Metadata.Name, "mountPath": "/data"}, name)
		require.Equal(t, "/data", path.Dir(c.Args[slices.Index(c.Args, "--data-dir")+1]), name)
		// Members become ready together, so they must start and find each other while not ready.
		require.Equal(t, "Parallel", w.Spec.PodManagement, name)
		require.True(t, publishesAll[w.Spec.ServiceName], name)
		if role != "gateway" {
			// The controller deletes such pods together when it scales down, and in an update while another one is down.
			hook := []string{"/scree", "ctl", "can-stop", fmt.Sprint("localhost:", ports[role]), "--wait", "--reserve"}
			require.Equal(t, hook, c.Lifecycle.PreStop.Exec.Command, name)
			require.Greater(t, pod.Grace, 2*60*60, "%s must outlast pd.max-store-down-time and the repair after it", name)
			require.GreaterOrEqual(t, w.Spec.Replicas, 3, name)
		}
		if types[role] == setting.Gateway {
			require.Contains(t, strings.Split(c.Args[slices.Index(c.Args, "--console-hosts")+1], ","), service+".$(NAMESPACE).svc")
		}
	}
	return objects
}
