using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>Consumers against two brokers that do what the test says, in the test's time.</summary>
[Collection<OnManualClock>]
public abstract class ScriptedConsumers : IAsyncLifetime
{
    protected ScriptedConsumers()
    {
        Cluster = new(Time, brokers: 2);
        Cluster.AddTopic("t");
    }

    protected static TopicPartition T0 { get; } = new("t", 0);

    protected static TimeSpan ShortPoll { get; } = TimeSpan.FromMilliseconds(10);

    protected static TimeSpan LongPoll { get; } = TimeSpan.FromMinutes(10);

    protected static TimeSpan Bound { get; } = TimeSpan.FromSeconds(60);

    /// <summary>For what a failing test has to say.</summary>
    private string LastAsked => "Asked last: " + string.Join(", ", Cluster.Requests.TakeLast(20).Select(static request => $"{request.Key} of {request.BrokerId} at {request.At.TotalMilliseconds:0}"));

    protected ManualTime Time { get; } = new() { RunsAlone = true };

    protected FakeCluster Cluster { get; }

    protected FakePartition Partition => Cluster.Partition("t", 0);

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>One batch for each value.</summary>
    protected static void Write(FakePartition partition, params IEnumerable<string> values)
    {
        foreach (string value in values)
        {
            Assert.Equal(ErrorCode.None, partition.Append(Batch(value)).Error);
        }
    }

    protected static byte[] Batch(string value, long timestamp = 1000)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(timestamp, null, Encoding.UTF8.GetBytes(value));
        return builder.ToArray();
    }

    protected ConsumerOptions Options(string? group = null) => new()
    {
        BootstrapServers = Cluster.BootstrapServers,
        Dialer = Cluster.Dialer,
        Time = Time,
        GroupId = group,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        EnableAutoCommit = false,
    };

    protected KafkaConsumer<string?, string?> Consumer(string? group = null, Func<ConsumerOptions, ConsumerOptions>? change = null) =>
        new(change is null ? Options(group) : change(Options(group)));

    /// <summary>A consumer that reads the partition from the beginning.</summary>
    protected KafkaConsumer<string?, string?> Reader(Func<ConsumerOptions, ConsumerOptions>? change = null)
    {
        var consumer = Consumer(change: change);
        consumer.Assign([T0]);
        return consumer;
    }

    /// <summary>So many records. The time goes on by what the consumer waits for only: what it does meanwhile takes none.</summary>
    protected async Task<List<string?>> ReadAsync(KafkaConsumer<string?, string?> consumer, int count)
    {
        List<string?> values = [];
        while (values.Count < count)
        {
            var read = await PollAsync(consumer, LongPoll);
            Assert.True(read.Count > 0, $"There are {values.Count} records of {count}: {string.Join(", ", values)}. {LastAsked}");
            values.AddRange(read.Select(static record => record.Value));
        }

        return values;
    }

    protected Task<ConsumerRecords<string?, string?>> PollAsync(KafkaConsumer<string?, string?> consumer, TimeSpan timeout, TimeSpan? longestStep = null) =>
        Time.RunAsync(consumer.PollAsync(timeout, TestContext.Current.CancellationToken).AsTask(), longestStep);

    /// <summary>Polls until that throws.</summary>
    protected async Task<TException> FailAsync<TException>(KafkaConsumer<string?, string?> consumer)
        where TException : Exception
    {
        ConsumerRecords<string?, string?>? read = null;
        Exception? failure = await Xunit.Record.ExceptionAsync(async () => read = await PollAsync(consumer, LongPoll));
        Assert.True(failure is TException, $"The poll gave {failure?.Message ?? string.Join(", ", read!.Select(static record => $"{record.Offset} {record.Value}"))}. {LastAsked}");
        return (TException)failure!;
    }

    /// <summary>Lets the time go on to whatever waits for it next, nobody polling, until something is so.</summary>
    protected async Task PassUntilAsync(Func<bool> isSo)
    {
        while (!isSo())
        {
            await Time.PassAsync(TimeSpan.Zero, TimeSpan.FromSeconds(60));
        }
    }

    /// <summary>Polls, which gives nothing, until something is so.</summary>
    protected async Task PollUntilAsync(KafkaConsumer<string?, string?> consumer, Func<bool> isSo)
    {
        long started = TimeProvider.System.GetTimestamp();
        while (!isSo())
        {
            Assert.True(TimeProvider.System.GetElapsedTime(started) < Bound, "It is not so after a minute of real time.");
            Assert.Empty(await PollAsync(consumer, ShortPoll));
        }
    }
}
