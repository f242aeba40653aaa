using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>Reads a topic with <c>read_committed</c> while it is written. Owned by one test.</summary>
internal sealed class CommittedReader : IAsyncDisposable
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<Seen> _seen = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly string _bootstrap;
    private readonly TopicPartition[] _partitions;
    private readonly Task _reading;
    private volatile IReadOnlyDictionary<TopicPartition, ListedOffset>? _ends;

    public CommittedReader(string bootstrap, string topic, int partitions)
    {
        _bootstrap = bootstrap;
        _partitions = [.. Enumerable.Range(0, partitions).Select(index => new TopicPartition(topic, index))];
        _reading = Task.Run(ReadAsync);
    }

    public int Count => _reading.Exception is { } failure ? throw failure : _seen.Count;

    public IEnumerable<Seen> SoFar => _reading.Exception is { } failure ? throw failure : _seen;

    /// <summary>Reads to the end of the log, which no open transaction may hide. A reader that begins now must see the same records at the same offsets.</summary>
    /// <returns>The records by partition, each in the order in which they were read.</returns>
    public async Task<Seen[]> FinishAsync()
    {
        await using var admin = new AdminClient(new() { BootstrapServers = _bootstrap });
        await using var later = new CommittedReader(_bootstrap, _partitions[0].Topic, _partitions.Length);
        _ends = later._ends = (await admin.ListOffsetsAsync(_partitions.ToDictionary(static partition => partition, static _ => OffsetSpec.Latest))).EnsureSuccess();
        await Task.WhenAll(_reading, later._reading).WaitAsync(CrashingCluster.Patience);
        Seen[] seen = [.. _seen.OrderBy(static record => record.Partition)];
        Assert.Equal(later._seen.OrderBy(static record => record.Partition), seen);
        return seen;
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
    }

    private async Task ReadAsync()
    {
        await using var consumer = new KafkaConsumer<string?, string>(new ConsumerOptions
        {
            BootstrapServers = _bootstrap,
            IsolationLevel = IsolationLevel.ReadCommitted,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        });
        consumer.Assign(_partitions);
        foreach (TopicPartition partition in _partitions)
        {
            while (_ends is not { } ends || await consumer.PositionAsync(partition, _ending.Token) < ends[partition].Offset)
            {
                foreach (var record in await consumer.PollAsync(Moment, _ending.Token))
                {
                    _seen.Enqueue(new(record.Partition, record.Offset, record.Key, record.Value));
                }
            }
        }
    }

    public sealed record Seen(int Partition, long Offset, string? Key, string Value);
}
