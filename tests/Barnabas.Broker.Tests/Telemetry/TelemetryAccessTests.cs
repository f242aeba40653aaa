using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Telemetry;

[Slow]
public sealed class TelemetryAccessTests
{
    [Fact]
    public async Task A_user_without_ACLs_pushes_under_its_principal_but_cannot_read_or_change_subscriptions()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users = [new("alice")],
            Configuration = new Dictionary<string, string> { ["barnabas.http.listener"] = "auto" },
        });
        ConfigResource all = new(ConfigResourceType.ClientMetrics, "all");
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> subscription =
            new() { [all] = [ConfigAlteration.Set("metrics", "*"), ConfigAlteration.Set("interval.ms", "100")] };
        (await cluster.Admin.IncrementalAlterConfigsAsync(subscription)).EnsureSuccess();
        var instances = cluster.Broker.Monitor.Clients;
        await Wait.UntilAsync(() => Task.FromResult(instances.HasSubscriptions));

        await using var alice = cluster.CreateAdmin(cluster.As("alice", new AdminOptions { EnableMetricsPush = true }));
        var (altered, described) = (await alice.IncrementalAlterConfigsAsync(subscription), await alice.DescribeConfigsAsync([all]));
        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, Assert.ThrowsAny<KafkaException>(() => altered[all].EnsureSuccess()).Code);
        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, Assert.ThrowsAny<KafkaException>(() => described[all].EnsureSuccess()).Code);

        await Wait.UntilAsync(() => Task.FromResult(instances.Collect().Count > 0));
        Assert.All(instances.Collect(), static point => Assert.Equal("User:alice", point.Labels.ToDictionary()["principal"]));
    }
}
