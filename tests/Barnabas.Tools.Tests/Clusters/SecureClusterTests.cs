using Barnabas.Testing;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Tokens;

namespace Barnabas.Tools.Tests.Clusters;

/// <summary>The tools on a cluster that admits nobody without TLS and a login.</summary>
[Slow]
public sealed class SecureClusterTests(SecureCluster cluster) : IClassFixture<SecureCluster>
{
    [Theory]
    [InlineData("topics", "--list")]
    [InlineData("console-producer", "--topic orders")]
    [InlineData("console-consumer", "--topic orders --from-beginning --max-messages 1")]
    [InlineData("consumer-groups", "--list")]
    [InlineData("groups", "--list")]
    [InlineData("streams-application-reset", "--application-id stopped --input-topics orders --dry-run")]
    [InlineData("configs", "--describe --entity-type users")]
    [InlineData("acls", "--list")]
    [InlineData("transactions", "list")]
    [InlineData("get-offsets", "--topic orders")]
    [InlineData("log-dirs", "--describe")]
    [InlineData("reassign-partitions", "--list")]
    [InlineData("leader-election", "--election-type preferred --all-topic-partitions")]
    [InlineData("broker-api-versions", "")]
    [InlineData("cluster", "cluster-id")]
    [InlineData("metadata-quorum", "describe --status")]
    [InlineData("features", "describe")]
    [InlineData("producer-perf-test", "--topic orders --num-records 500 --record-size 1 --throughput -1")]
    [InlineData("consumer-perf-test", "--topic orders --num-records 1")]
    [InlineData("e2e-latency", "--topic latency --num-records 2 --producer-acks all --record-size 1")]
    [InlineData("verifiable-producer", "--topic orders --max-messages 500")]
    [InlineData("verifiable-consumer", "--topic orders --group-id checkers --max-messages 1")]
    [InlineData("share-groups", "--list")]
    [InlineData("verifiable-share-consumer", "--topic orders --group-id takers --offset-reset-strategy earliest --max-messages 1")]
    [InlineData("top", "--once --interval 0.1")]
    public async Task A_tool_logs_in_with_its_command_config_and_ends_if_the_password_is_wrong(string tool, string arguments)
    {
        (await OurTool.RunAsync(tool, $"{cluster.As()} {arguments}", "a pen\n")).Succeeded();

        var refused = (await OurTool.RunAsync(tool, $"{cluster.As(password: "mistyped")} {arguments}", new string('\n', 500))).Failed();

        Assert.Contains("password", refused.Out + refused.Error);
        Assert.DoesNotContain("mistyped", refused.Out + refused.Error);
    }

    [Fact]
    public async Task Replica_verification_fetches_as_its_user()
    {
        await RunAsync("acls", $"--add --allow-principal User:{SecureCluster.Guest} --operation Describe --topic orders");

        await Until.ReachedAsync("the guest's fetch is refused", async () =>
            (await OurTool.RunAsync("replica-verification", cluster.As(SecureCluster.Guest))).Failed().Error.Contains("the right to Read the topic orders"));
    }

    [Fact]
    public async Task A_user_who_may_not_see_acls_is_told_the_missing_right() =>
        Assert.Contains("the right to Describe the cluster", (await OurTool.RunAsync("acls", $"{cluster.As(SecureCluster.Guest)} --list")).Failed().Error);

    [Fact]
    public Task A_delegation_token_is_created_renewed_and_expired() => TokenLife.CheckAsync(cluster.As(), TestUser.Admin);

    [Theory]
    [InlineData("--user bob --client app", "producer_byte_rate=1024", "Quota configs for user-principal 'bob', client-id 'app' are producer_byte_rate=1024.0")]
    [InlineData("--client app", "request_percentage=50", "Quota configs for client-id 'app' are request_percentage=50.0")]
    [InlineData("--ip 127.0.0.2", "connection_creation_rate=5", "Quota configs for ip '127.0.0.2' are connection_creation_rate=5.0")]
    [InlineData(
        "--user dora", "SCRAM-SHA-256=[iterations=8192,password=a],SCRAM-SHA-512=[password=b]",
        "SCRAM credential configs for user-principal 'dora' are SCRAM-SHA-256=iterations=8192, SCRAM-SHA-512=iterations=4096")]
    public async Task Users_clients_and_addresses_are_configured(string entity, string config, string shown)
    {
        await RunAsync("configs", $"--alter {entity} --add-config {config}");

        await Until.ReachedAsync(shown, async () => await RunAsync("configs", $"--describe {entity}") == shown + "\n");
    }

    [Theory]
    [InlineData("--cluster-metadata-decoder")]
    [InlineData("--print-data-log")]
    public async Task A_dump_of_the_metadata_log_has_no_secrets(string flag)
    {
        await RunAsync("configs", "--alter --broker 1 --add-config listener.name.other.ssl.key.password=hush1,some.plugin.token=hush2,log.retention.bytes=987654321");
        string file = Directory.GetFiles(Path.Combine(cluster.Kafka.DataDirectory, "__cluster_metadata-0"), "*.log").Single();

        string dump = (await OurTool.RunAsync("dump-log", $"--files {file} {flag}")).Out;

        Assert.DoesNotContain("hush", dump);
        Assert.Contains("987654321", dump);
        Assert.Contains("""ssl.key.password","value":"[hidden]"}""", dump);
        Assert.Contains(""","salt":"[hidden]","storedKey":"[hidden]","serverKey":"[hidden]",""", dump);
    }

    private async Task<string> RunAsync(string tool, string arguments) => (await OurTool.RunAsync(tool, $"{cluster.As()} {arguments}")).Succeeded().Out;
}
