using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Sending;
using Barnabas.Client.Records;
using Barnabas.Protocol.Apis;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>The clock stands still unless a test moves it, so a record that lingers is not sent.</summary>
[Collection<OnManualClock>]
public sealed class AdaptiveBatchingTests : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly FakeCluster _cluster;

    public AdaptiveBatchingTests()
    {
        _cluster = new(_time);
        _cluster.AddTopic("t");
    }

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Awaited_records_leave_at_once_or_together_after_the_request_in_flight()
    {
        await using var producer = Producer(new());
        await producer.SendAsync(new("t", "k", "v")).WaitAsync(Bound);
        var answer = new TaskCompletionSource();
        _cluster.Next(ApiKey.Produce, FakeReply.When(answer.Task));
        Task first = producer.SendAsync(new("t", "k", "v"));
        await _cluster.AskedAsync(ApiKey.Produce, 2).WaitAsync(Bound);

        Task later = Task.WhenAll(Enumerable.Range(0, 50).Select(_ => producer.SendAsync(new("t", "k", "v"))));
        answer.SetResult();

        await Task.WhenAll(first, later).WaitAsync(Bound);
        Assert.Equal(3, _cluster.Count(ApiKey.Produce));
    }

    [Fact]
    public async Task Record_of_Send_lingers_until_an_awaited_one_joins_it()
    {
        await using var producer = Producer(new());
        await producer.SendAsync(new("t", "k", "v")).WaitAsync(Bound);
        producer.Send(new("t", "k", "v"));
        await LingersAsync();

        await producer.SendAsync(new("t", "k", "v")).WaitAsync(Bound);

        Assert.Equal(2, _cluster.Count(ApiKey.Produce));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Linger_time_that_is_set_to_its_default_holds_an_awaited_record(bool byKey)
    {
        await using var producer = Producer(byKey ? ProducerOptions.FromProperties([new("linger.ms", "5")]) : new() { LingerMs = 5 });
        Task<RecordMetadata> sent = producer.SendAsync(new("t", "k", "v"));

        await LingersAsync();

        Assert.Equal(0, _cluster.Count(ApiKey.Produce));
        Assert.Equal(0, (await _time.RunAsync(sent)).Offset);
    }

    [Fact]
    public async Task Flush_waits_for_batches_that_are_joined_after_it()
    {
        var answer = new TaskCompletionSource();
        _cluster.Next(ApiKey.Produce, FakeReply.When(answer.Task));
        await using var producer = Producer(new());
        await producer.PartitionsForAsync("t").WaitAsync(Bound);
        int delivered = 0;
        for (int i = 0; i < 2000; i++)
        {
            producer.Send(new("t", "k", new string('x', 1000)), (_, error) => delivered += error is null ? 1 : 0);
        }

        Task flush = producer.FlushAsync();
        answer.SetResult();
        await flush.WaitAsync(Bound);

        Assert.Equal(2000, delivered);
        Assert.InRange(_cluster.Count(ApiKey.Produce), 3, 12);
    }

    [Fact]
    public void Batches_that_nobody_acknowledges_do_not_grow() =>
        Assert.Equal(0, new SenderSettings(new ProducerOptions { Acks = Acks.None }).MaxGrownBytes);

    [Fact]
    public void Defaults_that_are_set_survive_the_way_through_properties()
    {
        var set = new ProducerOptions { BatchSize = 16_384, LingerMs = 5 };

        ProducerOptions copy = ProducerOptions.FromProperties(set.ToProperties());

        Assert.True(copy is { IsBatchSizeSet: true, IsLingerSet: true });
        Assert.Empty(new ProducerOptions().ToProperties());
    }

    private Task LingersAsync() => _time.WaitForTimerAsync(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5));

    private KafkaProducer<string, string> Producer(ProducerOptions options) =>
        new(options with { BootstrapServers = _cluster.BootstrapServers, Dialer = _cluster.Dialer, Time = _time });
}
