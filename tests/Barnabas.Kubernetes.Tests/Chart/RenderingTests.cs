using System.Text.RegularExpressions;
using Barnabas.Kubernetes.Tests.Rig;

namespace Barnabas.Kubernetes.Tests.Chart;

/// <summary>What Helm alone can say about the chart.</summary>
public sealed class RenderingTests
{
    private const string External = "external.type=NodePort,external.host=kafka.test";
    private const string Monitored = "tls.secret=tls,auth.secret=users,metrics.podMonitor=true,metrics.tokenSecret=token";
    private const string Provider = "oidc.issuer=https://login.invalid,oidc.clientId=console,oidc.publicUrl=https://console.invalid,"
        + "oidc.jwksUrl=https://login.invalid/keys,oidc.audience=kafka";

    [Theory]
    [InlineData("controllers=1")]
    [InlineData("storage.volumes=2,quotas[0].user=alice,quotas[0].config.producer_byte_rate=1024")]
    [InlineData("controllers=5,dedicated=true,brokers=3")]
    [InlineData($"{External},external.allowPlaintext=true")]
    [InlineData($"{External},tls.secret=tls,auth.secret=users,topics[0].name=orders")]
    [InlineData($"{Monitored},dedicated=true,brokers=3,controllerPods.nodeSelector.pool=small,commonLabels.team=data,sidecars[0].name=proxy")]
    public async Task Chart_passes_the_linter_and_renders_the_same_twice(string values)
    {
        (await HelmAsync(values, "lint", "--strict")).Succeeded();
        string manifests = (await HelmAsync(values, "template")).Succeeded().Out;

        Assert.Contains("kind: StatefulSet", manifests);
        Assert.Equal(manifests, (await HelmAsync(values, "template")).Out);
    }

    [Theory]
    [InlineData("controllers=3", "")]
    [InlineData("auth.secret=users", "9092 9094 9080")]
    [InlineData("metrics.podMonitor=true", "9080")]
    [InlineData("metrics.podMonitor=true,registry.open=true", "")]
    [InlineData($"{External},external.allowPlaintext=true", "9094")]
    [InlineData("auth.secret=users,allowFrom[0].podSelector.matchLabels.app=shop", "9094")]
    public async Task Policy_opens_ports_to_everybody_only_with_logins_or_on_request(string values, string ports)
    {
        string manifests = (await HelmAsync(values, "template")).Succeeded().Out;
        string policy = Assert.Single(manifests.Split("\n---\n"), static manifest => manifest.Contains("kind: NetworkPolicy"));

        var open = policy.Split("- ports:")[1..].Where(static rule => !rule.Contains("from:"));

        Assert.Equal(ports, string.Join(' ', Regex.Matches(string.Concat(open), @"\d+").Select(static port => port.Value)));
    }

    [Theory]
    [InlineData("tls.secret=tls,auth.secret=users", false)]
    [InlineData("env[0].name=KAFKA_OPTS", true)]
    [InlineData("envFrom[0].secretRef.name=store", true)]
    [InlineData("extraVolumeMounts[0].name=keytab", true)]
    [InlineData("initContainers[0].name=fetch", true)]
    public async Task Check_before_an_upgrade_is_told_if_the_nodes_have_files_that_it_lacks(string values, bool hasExtras)
    {
        string manifests = (await HelmAsync(values, "template")).Succeeded().Out;

        string hook = Assert.Single(manifests.Split("\n---\n"), static manifest => manifest.Contains("pre-upgrade"));
        Assert.Contains("\"prepare\",\"--next\",\"{", hook);
        Assert.Equal(hasExtras, hook.Contains("\\\"hasExtras\\\":true"));
    }

    [Fact]
    public async Task Restore_names_the_new_cluster()
    {
        const string Id = "tUhPDcXgTYqq51kyxS8Cjg";
        string manifests = (await HelmAsync($"clusterId=5L6g3nShT-eMCtK--X86sw,restoreAs={Id} --point 7", "template")).Succeeded().Out;

        Assert.Contains($"\"clusterId\": \"{Id}\"", manifests);
        Assert.Contains("\"restore\": true", manifests);
        Assert.Contains("\"restoreFlags\": \"--point 7\"", manifests);
    }

    [Fact]
    public async Task Every_pod_has_the_kinds_of_limits_and_the_annotations_of_the_nodes()
    {
        string manifests = (await HelmAsync("resources.limits.cpu=2,podAnnotations.mesh=off,podAnnotations.inject=enabled", "template")).Succeeded().Out;

        // Two sets of nodes, two hooks and the test.
        Assert.Equal(5, Regex.Count(manifests, "\"limits\":{\"cpu\":2,"));
        Assert.Equal(5, Regex.Count(manifests, "\"mesh\": ?\"off\""));
        Assert.Equal(2, Regex.Count(manifests, "inject"));
    }

    [Fact]
    public async Task Nodes_and_their_monitor_share_the_token()
    {
        string manifests = (await HelmAsync(Monitored, "template")).Succeeded().Out;

        Assert.Contains("POD_METRICS_TOKEN, valueFrom: { secretKeyRef: { name: \"token\", key: token } }", manifests);
        Assert.Contains("authorization: { credentials: { name: \"token\", key: token } }", manifests);
    }

    [Fact]
    public async Task Identity_provider_reaches_the_nodes_and_its_secret_only_their_environment()
    {
        const string Values = $"{Provider},oidc.secret=registration,oidc.scopes={{kafka}},tls.secret=tls,auth.secret=users";
        (await HelmAsync(Values, "lint", "--strict")).Succeeded();
        string manifests = (await HelmAsync(Values, "template")).Succeeded().Out;

        Assert.Contains(
            """
            "oidc":{"audience":"kafka","clientId":"console","issuer":"https://login.invalid","jwksUrl":"https://login.invalid/keys","publicUrl":"https://console.invalid","scopes":["kafka"],"userClaim":"sub"}
            """,
            Regex.Replace(manifests, @"\s", ""));
        Assert.Contains("POD_OIDC_SECRET, valueFrom: { secretKeyRef: { name: \"registration\", key: clientSecret } }", manifests);
    }

    [Fact]
    public async Task Mirror_is_a_client_with_its_own_secret_and_restarts_no_node()
    {
        const string Secured = "tls.secret=nodes-tls,auth.secret=nodes-users";
        const string Mirrored = $"{Secured},mirror.secret=old,mirror.topics=orders.*,mirror.args={{--throttle,5MB}}";
        (await HelmAsync(Mirrored, "lint", "--strict")).Succeeded();
        string[] with = (await HelmAsync(Mirrored, "template")).Succeeded().Out.Split("\n---\n");
        string[] without = (await HelmAsync(Secured, "template")).Succeeded().Out.Split("\n---\n");

        string mirror = Assert.Single(with.Except(without));
        Assert.Contains("""run","--bootstrap-server","release-name.default.svc.cluster.local:9092","--source""", mirror);
        Assert.Contains("""--topics","orders.*","--throttle","5MB","--command-config""", mirror);
        Assert.Contains("secretName: \"old\"", mirror);
        Assert.DoesNotContain("nodes-", mirror);
    }

    [Fact]
    public async Task Only_dedicated_controllers_get_their_own_placement()
    {
        string manifests = (await HelmAsync("dedicated=true,brokers=1,controllerPods.nodeSelector.pool=small", "template")).Succeeded().Out;

        Assert.Contains("name: \"release-name-node\"", Assert.Single(manifests.Split("\n---\n"), static manifest => manifest.Contains("small")));
    }

    [Fact]
    public async Task Only_brokers_get_further_volumes()
    {
        string manifests = (await HelmAsync("dedicated=true,brokers=1,storage.volumes=2", "template")).Succeeded().Out;

        string brokers = Assert.Single(manifests.Split("\n---\n"), static manifest => manifest.Contains("data-1"));
        Assert.Contains("name: \"release-name-broker\"", brokers);
        Assert.Contains("{ name: data-1, mountPath: /var/lib/kafka/data-1 }", brokers);
        Assert.Contains("metadata: { name: data-1 }", brokers);
    }

    [Theory]
    [InlineData("quotas[0].user=alice,quotas[0].ip=192.0.2.1,quotas[0].config.producer_byte_rate=1", "quotas")]
    [InlineData("auth.secret=users,metrics.podMonitor=true", "metrics.tokenSecret")]
    [InlineData("controllerPods.nodeSelector.pool=small", "needs dedicated")]
    [InlineData("mirror.secret=old", "mirror.topics")]
    [InlineData("oidc.clientId=console", "oidc needs all of")]
    [InlineData($"{Provider},auth.secret=users", "set tls.secret and auth.secret")]
    [InlineData("controlers=3", "controlers")]
    [InlineData("tls.secrets=tls", "secrets")]
    [InlineData("controllers=2", "controllers")]
    [InlineData("dedicated=true", "set brokers")]
    [InlineData(External, "allowPlaintext")]
    [InlineData($"{External},auth.secret=users", "allowPlaintext")]
    public async Task Mistake_is_refused(string values, string words) =>
        Assert.Contains(words, (await HelmAsync(values, "template")).Failed().Error);

    private static Task<ToolResult> HelmAsync(string values, params string[] command) => Programs.RunAsync(
        [Programs.PathOf("helm"), .. command, TestCluster.Chart, "--kubeconfig=/dev/null", $"--set=image.repository=barnabas,{values}"]);
}
