using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Metadata.Rules;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Policies;

/// <summary>The ways around a topic's protection: the brokers' defaults, the topic's schemas, and a forgotten exemption.</summary>
[Slow]
public sealed class ProtectionTests : IAsyncLifetime
{
    private readonly Dictionary<string, string> _file = new() { ["log.retention.ms"] = "2592000000", ["barnabas.audit.enable"] = "true" };
    private readonly LogLines _log = new();
    private KafkaCluster _cluster = null!;
    private OnCall _person = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { Configuration = _file, Logging = _log });
        _person = new OnCall(_cluster.BootstrapServers);
        await _cluster.CreateTopicAsync("prod.orders");
        await _cluster.ChangeRulesAsync("set production prefix=prod. protected=true");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task No_dynamic_default_lets_the_topic_keep_less()
    {
        string[] mistakes = ["log.retention.ms=86400000", "log.retention.bytes=0", "log.cleanup.policy=compact", $"{Retention.LateRecords}=false"];
        foreach (string mistake in mistakes)
        {
            Assert.Contains("keeps less", (await _person.TryAsync($"configs --alter --broker-defaults --add-config {mistake}")).Failed().Error);
        }

        Assert.Contains("keeps less", (await _person.TryAsync($"configs --alter --broker 1 --add-config {mistakes[0]}")).Failed().Error);
        await _person.RunAsync("configs --alter --broker-defaults --add-config log.retention.ms=-1");
    }

    [Fact]
    public async Task A_file_that_keeps_less_pauses_the_cleanup_until_the_topic_has_its_own_limit()
    {
        await _cluster.CreateTopicAsync("test.orders");
        _file["log.retention.ms"] = "864000000";

        await _cluster.RestartAsync();
        await _cluster.RestartAsync();

        Assert.Equal((true, false), (IsPaused("prod.orders"), IsPaused("test.orders")));
        JsonNode problem = await _person.SeesAsync("retention-paused");
        Assert.Contains("prod.orders", $"{problem}");
        await _person.FixAsync(problem, ("TOPIC", "prod.orders"), ("KEY=VALUE", "retention=30d"));
        await _person.SeesNoProblemAsync();
        await Until.ReachedAsync("the cleanup resumes", () => Task.FromResult(!IsPaused("prod.orders")));
    }

    [Fact]
    public async Task A_file_must_keep_as_long_as_the_rule_demands()
    {
        await _cluster.ChangeRulesAsync("set production retention.ms=60d..");

        await _person.SeesAsync("retention-paused");
        await Until.ReachedAsync("the cleanup pauses", () => Task.FromResult(IsPaused("prod.orders")));
    }

    [Fact]
    public async Task The_schemas_and_their_topic_stay_until_the_topic_is_exempt()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(_cluster.SchemaRegistryUrl) };
        foreach (string subject in new[] { "prod.orders-value", "prod.orders-com.shop.Order", "prod.unused-value" })
        {
            (await http.PostAsJsonAsync($"subjects/{subject}/versions", new { schema = "\"string\"" })).EnsureSuccessStatusCode();
        }

        foreach (string target in new[] { "prod.orders-value", "prod.orders-value/versions/1", "prod.orders-com.shop.Order" })
        {
            using var refused = await http.DeleteAsync($"subjects/{target}");
            Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
            Assert.Contains("barnabas rules exempt production prod.orders", await refused.Content.ReadAsStringAsync());
        }

        Assert.Contains("protects topic _schemas", (await _cluster.Admin.DeleteTopicsAsync(["_schemas"]))["_schemas"].Error?.Message);
        await _log.LineAsync("deprived of its schemas");
        (await http.DeleteAsync("subjects/prod.unused-value")).EnsureSuccessStatusCode();
        await _cluster.ChangeRulesAsync("exempt production prod.orders");
        (await http.DeleteAsync("subjects/prod.orders-value")).EnsureSuccessStatusCode();
    }

    [Fact]
    public async Task An_exemption_lifts_only_the_protection_shows_in_the_status_and_ends()
    {
        await _cluster.ChangeRulesAsync("set production retention.ms=1d..");
        string rule = _cluster.RulesText();
        await _cluster.ChangeRulesAsync("exempt production prod.orders");

        JsonNode notice = Assert.Single((await _person.SeesNoProblemAsync())["notices"]!.AsArray())!;
        Assert.Contains("prod.orders from production until 20", $"{notice["text"]}");
        await _person.RunAsync("topics set prod.orders retention=2d --yes");
        Assert.Contains("must be at least", (await _person.TryAsync("topics set prod.orders retention=1h --yes")).Failed().Error);

        await _cluster.ChangeRulesAsync("set production retention.ms=1d..");
        Assert.Equal(rule, _cluster.RulesText());

        await _person.RunAsync("rules exempt production prod.* --for 1s");
        await _log.LineAsync("exempt=prod.*@");
        await Until.ReachedAsync("the exemption ends", async () => !(await _person.RunAsync("rules list")).Contains("exempt="));
    }

    private bool IsPaused(string topic) => _cluster.Broker.Logs.Get(new(topic, 0))!.Config.IsCleanupPaused;
}
