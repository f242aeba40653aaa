using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Clusters;

/// <summary>When a client asks other brokers about one whose response is overdue.</summary>
public sealed class SilentBrokersTests : IAsyncLifetime
{
    /// <summary>On a test's clock, half of the request timeout.</summary>
    private const int OverdueMs = 15_000;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly ManualTime _time = new();
    private readonly FakeCluster _cluster;
    private readonly ClusterClient _client;

    public SilentBrokersTests()
    {
        _cluster = new(_time, brokers: 3);
        _cluster.AddTopic("orders").Partitions[0].MoveTo(2);
        var options = new ConsumerOptions { BootstrapServers = _cluster.BootstrapServers, Dialer = _cluster.Dialer, Time = _time };
        _client = new(options, new Random(1));
    }

    private int MetadataRequests => _cluster.Count(ApiKey.Metadata);

    /// <summary>Afterwards there has been one metadata request, its backoff is over, and only broker 2 is connected.</summary>
    public async ValueTask InitializeAsync()
    {
        await _client.RequireTopicsAsync(["orders"], CancellationToken.None);
        await _client.VersionsAsync(2, CancellationToken.None);
        _time.AdvanceMs(200);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(500, 0)]
    [InlineData(500, 3_000)]
    public async Task Others_are_asked_once_the_response_is_overdue_and_the_wait_ends_with_the_move(int heldMs, int throttleMs)
    {
        _cluster.Broker(2).On(ApiKey.Fetch, FakeReply.Never);
        using IDisposable? watch = _client.WatchLeader(2, _client.View, heldMs);
        Task fetching = _client.SendAsync(2, new FetchRequest(), CancellationToken.None);
        await _cluster.AskedAsync(ApiKey.Fetch);
        _client.Throttle(2, throttleMs);

        _time.AdvanceMs(throttleMs + heldMs + OverdueMs - 1);
        Assert.Equal(1, MetadataRequests);
        await PassExactlyAsync(1);
        await PassExactlyAsync(250);
        await TimerAsync(250);
        Assert.Equal(3, MetadataRequests);
        Assert.False(fetching.IsCompleted);

        _cluster.Partition("orders", 0).MoveTo(3);
        _time.AdvanceMs(250);
        var failure = await Assert.ThrowsAsync<KafkaException>(() => fetching.WaitAsync(Bound));
        Assert.Equal(ErrorCode.NetworkException, failure.Code);
        Assert.DoesNotContain(MetadataBrokers().Skip(1), static broker => broker == 2);
    }

    [Fact]
    public async Task Request_that_ends_in_time_causes_no_question()
    {
        using (_client.WatchLeader(2, _client.View, heldMs: 500))
        {
            _time.AdvanceMs(500 + OverdueMs - 1);
        }

        _time.AdvanceMs(1_000);

        // A broker that had been found silent would not get this request.
        await _client.RefreshAsync(CancellationToken.None);
        Assert.Equal([2], MetadataBrokers().Skip(1));
    }

    [Fact]
    public async Task Overdue_metadata_request_goes_to_a_second_broker_and_later_ones_avoid_the_first()
    {
        _cluster.Broker(2).On(ApiKey.Metadata, FakeReply.Never);
        Task refreshing = _client.RefreshAsync(CancellationToken.None);
        await _cluster.AskedAsync(ApiKey.Metadata, 2);

        await PassExactlyAsync(OverdueMs);
        await refreshing.WaitAsync(Bound);
        _time.AdvanceMs(200);
        await _client.RefreshAsync(CancellationToken.None).WaitAsync(Bound);

        Assert.Equal([true, false, false], MetadataBrokers().Skip(1).Select(static broker => broker == 2));
    }

    [Fact]
    public async Task Slow_response_still_counts_after_another_broker_has_been_asked()
    {
        var slow = new TaskCompletionSource();
        _cluster.Next(ApiKey.Metadata, FakeReply.When(slow.Task));
        _cluster.On(ApiKey.Metadata, FakeReply.Never);
        Task refreshing = _client.RefreshAsync(CancellationToken.None);
        await _cluster.AskedAsync(ApiKey.Metadata, 2);
        await PassExactlyAsync(OverdueMs);
        await _cluster.AskedAsync(ApiKey.Metadata, 3);

        slow.SetResult();

        await refreshing.WaitAsync(Bound);
        Assert.Equal([true, false], MetadataBrokers().Skip(1).Select(static broker => broker == 2));
    }

    private IEnumerable<int> MetadataBrokers() =>
        _cluster.Requests.Where(static request => request.Key == ApiKey.Metadata).Select(static request => request.BrokerId);

    private Task<TimeSpan> TimerAsync(int ms) => _time.WaitForTimerAsync(TimeSpan.FromMilliseconds(ms), TimeSpan.FromMilliseconds(ms));

    private async Task PassExactlyAsync(int ms) => _time.Advance(await TimerAsync(ms));
}
