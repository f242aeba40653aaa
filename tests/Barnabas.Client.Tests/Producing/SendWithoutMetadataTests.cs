using System.Buffers;
using System.Collections.Concurrent;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Producing;

/// <summary>
/// The clock stands still unless a test moves it, so a <c>Send</c> that waits for missing metadata does not return by itself.
/// The tests that use up the loans of threads run alone, because all producers of the process share them.
/// </summary>
[Collection<OnManualClock>]
public sealed class SendWithoutMetadataTests : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan MaxBlock = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly LogLines _log = new() { Lowest = LogLevel.Error };
    private readonly ConcurrentQueue<(int Number, long Offset, KafkaException? Error)> _told = new();
    private readonly FakeCluster _cluster;

    public SendWithoutMetadataTests()
    {
        _cluster = new(_time);
        _cluster.AddTopic("t");
    }

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("missing topic", false)]
    [InlineData("missing topic", true)]
    [InlineData("missing partition", false)]
    [InlineData("silent cluster", false)]
    [InlineData("silent cluster", true)]
    public async Task Send_throws_when_no_metadata_comes(string trouble, bool hasCallback)
    {
        await using var producer = Producer();
        if (trouble == "silent cluster")
        {
            _cluster.On(ApiKey.Metadata, FakeReply.Never);
        }

        string topic = trouble == "missing topic" ? "missing" : "t";
        int? partition = trouble == "missing partition" ? 17 : null;
        Task sending = Task.Run(() => producer.Send(new(topic, partition, null, "k", "v"), hasCallback ? Callback(0) : null));

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(sending, MaxBlock));
        await producer.FlushAsync().WaitAsync(Bound);
        Assert.Empty(_told);
    }

    [Fact]
    public async Task Send_to_a_forbidden_topic_throws_each_time_without_waiting()
    {
        _cluster.On<MetadataRequest>(static _ => FakeReply.Change<MetadataResponse>(static response => response.Topics.ForEach(static topic =>
        {
            topic.ErrorCode = ErrorCode.TopicAuthorizationFailed;
            topic.Partitions = [];
        })));
        await using var producer = Producer();

        for (int i = 0; i < 3; i++)
        {
            var failure = await Assert.ThrowsAsync<KafkaException>(() => SendAsync(producer, "t", 0, 1));
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, failure.Code);
        }
    }

    [Fact]
    public async Task Send_neither_blocks_nor_fails_behind_a_record_for_a_missing_partition()
    {
        await using var producer = Producer();
        await _time.RunAsync(producer.PartitionsForAsync("t"));
        Task missing = producer.SendAsync(new("t", 17, null, "k", "v"));

        await SendAsync(producer, "t", 0, 100);

        Assert.False(missing.IsCompleted);
        _time.Advance(MaxBlock);
        await Assert.ThrowsAsync<KafkaTimeoutException>(() => missing.WaitAsync(Bound));
        await producer.FlushAsync().WaitAsync(Bound);
        Assert.Equal(Enumerable.Range(0, 100).Select(static i => (i, (long)i)), _told.Select(static told => (told.Number, told.Offset)));
    }

    /// <summary>Without loans, the pool would need minutes to start a thread for each of these callers.</summary>
    [Fact]
    public async Task Burst_of_first_sends_leaves_the_pool_working_and_returns_its_threads()
    {
        const int Callers = 10 * ThreadLoan.MaxThreads;
        var answer = new TaskCompletionSource();
        _cluster.On(ApiKey.Metadata, FakeReply.When(answer.Task));
        await using var producer = Producer(bufferMemory: 32 << 20);
        ThreadPool.GetMinThreads(out int before, out _);

        Task[] sends = [.. Enumerable.Range(0, Callers).Select(number => Task.Run(() => producer.Send(new("t", "k", "v"), Callback(number))))];
        await Poll.UntilAsync("the callers beyond the limit return", Bound, () => sends.Count(static send => !send.IsCompleted) <= ThreadLoan.MaxThreads);
        answer.SetResult();
        await Task.WhenAll(sends).WaitAsync(Bound);
        await _time.RunAsync(producer.FlushAsync());

        Assert.Equal(Enumerable.Range(0, Callers), _told.Where(static told => told.Error is null).Select(static told => told.Number).Order());
        ThreadPool.GetMinThreads(out int after, out _);
        Assert.Equal(before, after);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Beyond_the_limit_callbacks_have_their_timeouts_in_order_when_a_flush_or_close_returns(bool closes)
    {
        await using var producer = Producer();
        using IDisposable exhausted = await ExhaustLoansAsync();
        await SendAsync(producer, "missing", 0, 100);

        await _time.RunAsync(closes ? producer.DisposeAsync().AsTask() : producer.FlushAsync(), MaxBlock);

        Assert.Equal(Enumerable.Range(0, 100), _told.Select(static told => told.Number));
        Assert.All(_told, static told => Assert.IsType<KafkaTimeoutException>(told.Error));
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Beyond_the_limit_every_flush_in_progress_throws_a_failure_without_a_callback()
    {
        await using var producer = Producer();
        using IDisposable exhausted = await ExhaustLoansAsync();
        _cluster.On(ApiKey.Metadata, FakeReply.Never);
        await Task.Run(() => Enumerable.Range(0, 50).ToList().ForEach(_ => producer.Send(new("t", "k", "v")))).WaitAsync(Bound);
        Task[] flushes = [producer.FlushAsync(), producer.FlushAsync()];

        _time.Advance(MaxBlock);

        await Assert.AllAsync(flushes, static flush => Assert.ThrowsAsync<KafkaTimeoutException>(() => flush.WaitAsync(Bound)));
        await producer.FlushAsync().WaitAsync(Bound);
        Assert.Contains("records for t were not sent, and have no callback", Assert.Single(_log.Texts));
    }

    [Fact]
    public async Task Beyond_the_limit_the_disposal_throws_a_failure_that_no_flush_has_thrown()
    {
        var producer = Producer();
        using IDisposable exhausted = await ExhaustLoansAsync();
        await Task.Run(() => producer.Send(new("missing", "k", "v"))).WaitAsync(Bound);

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(producer.DisposeAsync().AsTask(), MaxBlock));

        await producer.DisposeAsync();
    }

    [Fact]
    public async Task Beyond_the_limit_a_forced_close_calls_every_callback_before_it_returns()
    {
        var producer = Producer();
        using IDisposable exhausted = await ExhaustLoansAsync();
        await SendAsync(producer, "missing", 0, 100);

        await producer.CloseAsync(TimeSpan.Zero).WaitAsync(Bound);

        Assert.Equal(100, _told.Count);
        Assert.All(_told, static told => Assert.Equal("The producer is closed.", told.Error?.Message));
    }

    [Fact]
    public async Task Beyond_the_limit_send_blocks_and_throws_once_the_waiting_records_fill_their_memory()
    {
        await using var producer = Producer(bufferMemory: 20_000);
        using IDisposable exhausted = await ExhaustLoansAsync();
        await SendAsync(producer, "missing", 0, 19);

        Thread? sender = null;
        Task beyond = Task.Run(() =>
        {
            Volatile.Write(ref sender, Thread.CurrentThread);
            producer.Send(new("missing", "k", "v"), Callback(19));
        });
        await Poll.UntilAsync(
            "the send blocks", Bound, () => beyond.IsCompleted || Volatile.Read(ref sender)?.ThreadState.HasFlag(ThreadState.WaitSleepJoin) == true);

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(beyond, MaxBlock));
        await producer.FlushAsync().WaitAsync(Bound);
        Assert.Equal(19, _told.Count);
    }

    [Fact]
    public async Task Beyond_the_limit_a_thread_of_the_application_still_blocks_and_throws()
    {
        await using var producer = Producer();
        using IDisposable exhausted = await ExhaustLoansAsync();

        Task sending = Task.Factory.StartNew(
            () => producer.Send(new("missing", "k", "v")), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(sending, MaxBlock));
    }

    [Fact]
    public async Task Beyond_the_limit_a_failure_goes_to_the_handler_s_service_and_not_to_a_later_flush()
    {
        await using var producer = Producer();
        using IDisposable exhausted = await ExhaustLoansAsync();
        using var sends = HandlerSends.Begin();

        await Task.Run(() => producer.Send(new("missing", "k", "v"))).WaitAsync(Bound);

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(HandlerSends.WaitAsync(CancellationToken.None), MaxBlock));
        await producer.FlushAsync().WaitAsync(Bound);
    }

    [Fact]
    public async Task Beyond_the_limit_a_flush_throws_the_failure_of_a_task_that_has_outlived_its_handler()
    {
        await using var producer = Producer();
        using IDisposable exhausted = await ExhaustLoansAsync();
        HandlerSends.Begin().Dispose();

        await Task.Run(() => producer.Send(new("missing", "k", "v"))).WaitAsync(Bound);

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(producer.FlushAsync(), MaxBlock));
    }

    /// <summary>Otherwise, the callers that follow a burst could block every thread that the burst's records need.</summary>
    [Fact]
    public async Task Beyond_the_limit_send_does_not_block_behind_records_that_have_their_metadata()
    {
        var serializer = new FirstValueWaits();
        await using var producer = Producer(serializer: serializer);
        await _time.RunAsync(producer.PartitionsForAsync("t"));
        using IDisposable exhausted = await ExhaustLoansAsync();
        Task first = producer.SendAsync(new("t", "k", "first"));

        try
        {
            await SendAsync(producer, "t", 0, 10);
        }
        finally
        {
            serializer.Gate.SetResult();
        }

        await _time.RunAsync(Task.WhenAll(first, producer.FlushAsync()));
        Assert.Equal(Enumerable.Range(0, 10).Select(static i => (i, i + 1L)), _told.Select(static told => (told.Number, told.Offset)));
    }

    private static Task<IDisposable> ExhaustLoansAsync() => Task.Run<IDisposable>(static () => new AllLoans());

    private DeliveryCallback Callback(int number) => (metadata, error) => _told.Enqueue((number, metadata.Offset, error));

    private Task SendAsync(KafkaProducer<string, string> producer, string topic, int first, int count) => Task.Run(() =>
    {
        foreach (int number in Enumerable.Range(first, count))
        {
            producer.Send(new(topic, "k", "v"), Callback(number));
        }
    }).WaitAsync(Bound);

    private KafkaProducer<string, string> Producer(long bufferMemory = 1 << 20, FirstValueWaits? serializer = null) => new(new ProducerOptions
    {
        BootstrapServers = _cluster.BootstrapServers,
        Dialer = _cluster.Dialer,
        Time = _time,
        Logging = _log,
        MaxBlockMs = (int)MaxBlock.TotalMilliseconds,
        BufferMemory = bufferMemory,
        ValueSerializer = serializer,
    });

    private sealed class FirstValueWaits : IAsyncSerializer<string>
    {
        public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask SerializeAsync(string value, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation) =>
            value == "first" ? new ValueTask(Gate.Task) : ValueTask.CompletedTask;
    }

    /// <summary>Stands for as many blocked callers as the pool is lent threads for.</summary>
    private sealed class AllLoans : IDisposable
    {
        private readonly List<ThreadLoan> _loans = [.. Enumerable.Range(0, ThreadLoan.MaxThreads).Select(static _ => new ThreadLoan())];

        public void Dispose() => _loans.ForEach(static loan => loan.Dispose());
    }
}
