using System.Collections.Concurrent;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Producing;

/// <summary>The clock stands still during each <c>Send</c>, so a call that waited for the metadata would never return.</summary>
public sealed class SendWithoutMetadataTests : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly ManualTime _time = new();
    private readonly LogLines _log = new() { Lowest = LogLevel.Error };
    private readonly ConcurrentQueue<(int Number, long Offset, KafkaException? Error)> _told = new();
    private readonly FakeCluster _cluster;
    private volatile Thread? _sender;

    public SendWithoutMetadataTests()
    {
        _cluster = new(_time);
        _cluster.AddTopic("t");
    }

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Sends_return_before_the_metadata_and_keep_their_order()
    {
        var answer = new TaskCompletionSource();
        _cluster.On(ApiKey.Metadata, FakeReply.When(answer.Task));
        await using var producer = Producer();

        await SendAsync(producer, "t", 0, 100);
        answer.SetResult();
        await SendAsync(producer, "t", 100, 100);
        await producer.FlushAsync().WaitAsync(Bound);

        Assert.Equal(Enumerable.Range(0, 200).Select(static i => (i, (long)i)), _told.Select(static told => (told.Number, told.Offset)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Callbacks_have_their_timeouts_in_order_when_a_flush_or_close_returns(bool closes)
    {
        await using var producer = Producer();
        await SendAsync(producer, "missing", 0, 100);

        await _time.RunAsync(closes ? producer.DisposeAsync().AsTask() : producer.FlushAsync(), TimeSpan.FromSeconds(10));

        Assert.Equal(Enumerable.Range(0, 100), _told.Select(static told => told.Number));
        Assert.All(_told, static told => Assert.IsType<KafkaTimeoutException>(told.Error));
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Failure_without_a_callback_is_logged_once_as_an_error()
    {
        await using var producer = Producer();
        _cluster.On(ApiKey.Metadata, FakeReply.Never);
        await Task.Run(() => Enumerable.Range(0, 50).ToList().ForEach(_ => producer.Send(new("t", "k", "v")))).WaitAsync(Bound);

        _time.Advance(TimeSpan.FromSeconds(5));
        await producer.FlushAsync().WaitAsync(Bound);

        Assert.All(_log.Texts, static line => Assert.Contains("records for t were not sent, and have no callback", line));
        Assert.Single(_log.Lines);
    }

    [Fact]
    public async Task Forced_close_calls_every_callback_before_it_returns()
    {
        var producer = Producer();
        await SendAsync(producer, "missing", 0, 100);

        await producer.CloseAsync(TimeSpan.Zero).WaitAsync(Bound);

        Assert.Equal(100, _told.Count);
        Assert.All(_told, static told => Assert.Equal("The producer is closed.", told.Error?.Message));
    }

    [Fact]
    public async Task Send_neither_blocks_nor_fails_behind_a_record_for_a_missing_partition()
    {
        await using var producer = Producer();
        await _time.RunAsync(producer.PartitionsForAsync("t"));
        Task missing = producer.SendAsync(new("t", 17, null, "k", "v"));

        await SendAsync(producer, "t", 0, 100);

        Assert.False(missing.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(5));
        await Assert.ThrowsAsync<KafkaTimeoutException>(() => missing.WaitAsync(Bound));
        await producer.FlushAsync().WaitAsync(Bound);
        Assert.Equal(Enumerable.Range(0, 100).Select(static i => (i, (long)i)), _told.Select(static told => (told.Number, told.Offset)));
    }

    [Fact]
    public async Task Send_blocks_and_throws_once_the_waiting_records_are_at_their_limit()
    {
        await using var producer = Producer(bufferMemory: 20_000);
        await SendAsync(producer, "missing", 0, 19);

        Task beyond = SendAsync(producer, "missing", 19, 1);
        await Wait.UntilAsync(() => Task.FromResult(beyond.IsCompleted || _sender?.ThreadState.HasFlag(ThreadState.WaitSleepJoin) == true));

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(beyond, TimeSpan.FromSeconds(10)));
        await producer.FlushAsync().WaitAsync(Bound);
        Assert.Equal(19, _told.Count);
    }

    private Task SendAsync(KafkaProducer<string, string> producer, string topic, int first, int count) => Task.Run(() =>
    {
        _sender = Thread.CurrentThread;
        foreach (int number in Enumerable.Range(first, count))
        {
            producer.Send(new(topic, "k", "v"), (metadata, error) => _told.Enqueue((number, metadata.Offset, error)));
        }

        _sender = null;
    }).WaitAsync(Bound);

    private KafkaProducer<string, string> Producer(long bufferMemory = 1 << 20) => new(new()
    {
        BootstrapServers = _cluster.BootstrapServers,
        Dialer = _cluster.Dialer,
        Time = _time,
        Logging = _log,
        MaxBlockMs = 5000,
        BufferMemory = bufferMemory,
    });
}
