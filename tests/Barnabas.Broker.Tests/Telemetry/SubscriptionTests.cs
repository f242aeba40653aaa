using Barnabas.Broker.Configuration;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using static Barnabas.Broker.Tests.Telemetry.TelemetryBench;

namespace Barnabas.Broker.Tests.Telemetry;

public sealed class SubscriptionTests
{
    private readonly TelemetryBench _bench = new();

    [Fact]
    public async Task Only_a_broker_that_exports_metrics_offers_the_apis()
    {
        await using var silent = await EmbeddedBroker.StartAsync();
        await using var exporting = await EmbeddedBroker.StartAsync(("barnabas.http.listener", "auto"), ("telemetry.max.bytes", "777"));
        Assert.Null(silent.Broker.Apis.Find(ApiKey.GetTelemetrySubscriptions) ?? silent.Broker.Apis.Find(ApiKey.PushTelemetry));
        Assert.Null(exporting.Broker.ControllerApis.Find(ApiKey.PushTelemetry));
        Assert.Equal(777, (await exporting.CallAsync(new GetTelemetrySubscriptionsRequest(), 0)).TelemetryMaxBytes);
    }

    [Fact]
    public async Task Without_subscriptions_clients_get_an_id_and_nothing_is_kept()
    {
        var first = await _bench.GetAsync();
        Assert.Equal((ErrorCode.None, 300_000, true), (first.ErrorCode, first.PushIntervalMs, first.DeltaTemporality));
        Assert.Equal([4, 3, 1, 2], first.AcceptedCompressionTypes);
        Assert.Empty(first.RequestedMetrics);
        Assert.NotEqual(first.ClientInstanceId, (await _bench.GetAsync()).ClientInstanceId);
        Assert.Equal(ErrorCode.None, await _bench.PushAsync(first, Payload(Point("a", 1))));
        Assert.Equal(0, _bench.Instances.Count);
    }

    [Theory]
    [InlineData("shop", "a.,b.,c.", 1000)]
    [InlineData("shopping", "a.,b.", 2000)]
    [InlineData("till-7", "*", 2000)]
    public async Task A_client_gets_the_union_of_the_subscriptions_that_it_matches(string clientId, string metrics, int intervalMs)
    {
        _bench.Subscribe(
            ("b.,a.", 2000, ""),
            ("c.,a.", 1000, @"client_id=other,client_id=sho\p{Lower},client_software_name=java"),
            ("*", 3_600_000, @"client_id=^till-\d++$,client_source_address=127\.0\.0\.1"),
            ("never", 100, "client_software_version=4"),
            ("invalid", 100, "client_id=("));
        var got = await _bench.GetAsync(clientId: clientId);
        Assert.Equal((metrics, intervalMs), (string.Join(',', got.RequestedMetrics), got.PushIntervalMs));
    }

    [Theory]
    [InlineData("(.*a)+.*b")]
    [InlineData("^(.*a)+.*b$")]
    public void An_ordinary_pattern_is_matched_without_backtracking(string pattern) =>
        Assert.False(ClientSelector.TryParse($"client_id={pattern}")!.Matches(new('a', 30_000)));

    [Theory]
    [InlineData("^shop$", "shop", "shop\n")]
    [InlineData("till|shop$", "till", "shop$")]
    [InlineData(@"shop\$", "shop$", "shop")]
    [InlineData(@"\Qshop$", "shop$", "shop")]
    public void A_final_dollar_keeps_its_meaning(string pattern, string matching, string other)
    {
        var selector = ClientSelector.TryParse($"client_id={pattern}")!;
        Assert.Equal((true, false), (selector.Matches(matching), selector.Matches(other)));
    }

    [Fact]
    public async Task A_pattern_that_needs_backtracking_is_tried_only_on_short_values()
    {
        _bench.Subscribe(("*", 1000, "client_id=(?!test).*"));
        Assert.NotEmpty((await _bench.GetAsync(clientId: new('a', 255))).RequestedMetrics);
        Assert.Empty((await _bench.GetAsync(clientId: new('a', 256))).RequestedMetrics);
    }

    [Fact]
    public async Task Clients_that_match_no_subscription_take_no_room()
    {
        _bench.Subscribe(("*", 1000, "client_id=shop"));
        await _bench.GetAsync(clientId: "stranger");
        Assert.Equal(0, _bench.Instances.Count);

        var got = await _bench.GetAsync();
        _bench.Subscribe(("*", 1000, "client_id=till"));
        Assert.Equal(ErrorCode.UnknownSubscriptionId, await _bench.PushAsync(got));
        Assert.Empty((await _bench.GetAsync(got.ClientInstanceId)).RequestedMetrics);
    }

    [Fact]
    public void The_subscription_id_is_that_of_Apache_Kafka() =>
        Assert.Equal(-740182643, new RequestedMetrics(["*"], 1000).SubscriptionIdFor(KafkaUuid.Parse("4L6g3nShT-eMCtK--X86sw")));

    [Theory]
    [InlineData("match", "client_id=", ErrorCode.InvalidConfig)]
    [InlineData("match", "client_id=a=b", ErrorCode.InvalidConfig)]
    [InlineData("match", "client_id=a=", ErrorCode.None)]
    [InlineData("match", "user=a", ErrorCode.InvalidConfig)]
    [InlineData("match", @"client_id=\Qa.b\E(?<!x).*+", ErrorCode.None)]
    [InlineData("metrics", "a,,b", ErrorCode.InvalidConfig)]
    [InlineData("metrics", "a,a", ErrorCode.None)]
    [InlineData("interval.ms", "99", ErrorCode.InvalidRequest)]
    public void Values_are_validated_as_by_Apache_Kafka(string key, string value, ErrorCode expected) =>
        Assert.Equal(expected, ClientMetricsConfigs.Validate("name", new Dictionary<string, string> { [key] = value }).Code);

    [Fact]
    public async Task Requests_before_the_interval_are_throttled_except_the_first_and_the_last_push()
    {
        _bench.Subscribe(("*", 1000, ""));
        var got = await _bench.GetAsync();
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, (await _bench.GetAsync(got.ClientInstanceId)).ErrorCode);
        Assert.Equal(ErrorCode.None, await _bench.PushAsync(got));
        _bench.Time.AdvanceMs(998);
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, await _bench.PushAsync(got, change: static push => push.SubscriptionId++));
        _bench.Time.AdvanceMs(2);
        Assert.Equal(ErrorCode.None, await _bench.PushAsync(got));
        Assert.Equal(ErrorCode.None, await _bench.PushAsync(got, change: static push => push.Terminating = true));
        _bench.Time.AdvanceMs(1000);
        Assert.Equal(ErrorCode.InvalidRequest, await _bench.PushAsync(got));
    }

    [Fact]
    public async Task After_a_change_the_old_subscription_is_unknown_and_the_client_may_ask_at_once()
    {
        _bench.Subscribe(("*", 1000, ""));
        var got = await _bench.GetAsync();
        await _bench.PushNextAsync(got, Point("a", 1));
        _bench.Subscribe(("a", 1000, ""));
        Assert.Equal(ErrorCode.UnknownSubscriptionId, await _bench.PushAsync(got));
        Assert.Equal(["a"], (await _bench.GetAsync(got.ClientInstanceId)).RequestedMetrics);

        _bench.Subscribe();
        Assert.Empty(_bench.Series);
    }

    [Fact]
    public async Task Another_broker_accepts_a_push_without_a_request_for_the_subscription()
    {
        TelemetryBench other = new();
        Array.ForEach([_bench, other], static bench => bench.Subscribe(("a,b", 1000, "")));
        await other.PushNextAsync(await _bench.GetAsync(), Point("a", 1));
        Assert.Equal(["client.a{} 1"], other.Series);
    }

    [Fact]
    public void A_client_begins_afresh_when_its_connection_has_closed()
    {
        _bench.Subscribe(("*", 1000, ""));
        using CancellationTokenSource connection = new();
        TelemetryClient first = new(KafkaUuid.Create(new(1)), "shop", _bench.Connection, connection.Token), second = first with { Closed = default };
        Assert.Equal((ErrorCode.None, ErrorCode.ThrottlingQuotaExceeded), (Get(first), Get(second)));
        connection.Cancel();
        Assert.Equal((ErrorCode.None, ErrorCode.ThrottlingQuotaExceeded), (Get(second), Get(second)));

        ErrorCode Get(TelemetryClient client) => _bench.Instances.Decide(client, static (schedule, now) => schedule.OnGet(now));
    }

    [Fact]
    public void The_instance_that_was_silent_for_longest_makes_room()
    {
        _bench.Subscribe(("*", 1000, ""));
        for (int id = 0; id <= ClientInstances.MaxInstances; id++)
        {
            Get(id);
            Get(0);
        }

        Assert.Equal(ClientInstances.MaxInstances, _bench.Instances.Count);
        Assert.InRange(_bench.Memory.Holdings().Sum(static held => held.Bytes) / ClientInstances.MaxInstances, ClientInstance.BaseBytes, 4096);
        Assert.Equal((ErrorCode.ThrottlingQuotaExceeded, ErrorCode.None), (Get(0), Get(1)));

        ErrorCode Get(int id) =>
            _bench.Instances.Decide(new(new(id, 0, 0, new byte[8]), "shop", _bench.Connection, default), static (schedule, now) => schedule.OnGet(now));
    }
}
