using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Integration.Tests.Consuming;

/// <summary>A member of a group that polls until it is stopped, and notes what it reads and what it is told. Its lists are read when it is stopped, or by their lock.</summary>
internal sealed class ObservedMember : IConsumerRebalanceListener, IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly KafkaConsumer<string?, string?> _consumer;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<(TopicPartition Partition, long Offset)> _read = [];
    private readonly List<string> _told = [];
    private readonly bool _commits;
    private readonly Task _loop;
    private IReadOnlySet<TopicPartition> _assignment = new HashSet<TopicPartition>();

    /// <param name="consumer">The member's, from here on.</param>
    /// <param name="subscribe">To what it subscribes.</param>
    /// <param name="commits">Whether it commits after each poll, and before it gives partitions up.</param>
    public ObservedMember(KafkaConsumer<string?, string?> consumer, Action<KafkaConsumer<string?, string?>, IConsumerRebalanceListener> subscribe, bool commits = true)
    {
        _consumer = consumer;
        _commits = commits;
        subscribe(consumer, this);
        _loop = Task.Run(PollAsync);
    }

    public ObservedMember(KafkaConsumer<string?, string?> consumer, string topic)
        : this(consumer, (member, listener) => member.Subscribe([topic], listener))
    {
    }

    public ObservedMember(KafkaConsumer<string?, string?> consumer, Regex pattern)
        : this(consumer, (member, listener) => member.Subscribe(pattern, listener))
    {
    }

    public KafkaConsumer<string?, string?> Consumer => _consumer;

    public IReadOnlySet<TopicPartition> Assignment => Volatile.Read(ref _assignment);

    public IReadOnlyList<(TopicPartition Partition, long Offset)> Records
    {
        get
        {
            lock (_read)
            {
                return [.. _read];
            }
        }
    }

    /// <summary>Assigned, revoked, lost, each with its partitions.</summary>
    public IReadOnlyList<string> Told
    {
        get
        {
            lock (_read)
            {
                return [.. _told];
            }
        }
    }

    /// <summary>Polls no more; the consumer is still a member.</summary>
    public async Task StopPollingAsync()
    {
        await _stop.CancelAsync();
        await _loop.WaitAsync(Bound);
    }

    public async ValueTask DisposeAsync()
    {
        await StopPollingAsync();
        await _consumer.CloseAsync(Bound).WaitAsync(Bound);
        await _consumer.DisposeAsync();
        _stop.Dispose();
    }

    public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions) => NoteAsync("assigned", partitions);

    public async Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        await NoteAsync("revoked", partitions);
        try
        {
            await (_commits ? _consumer.CommitAsync() : Task.CompletedTask);
        }
        catch (CommitFailedException e) when (e.Code == ErrorCode.RebalanceInProgress && _stop.IsCancellationRequested)
        {
            // Members close one after another, so the previous one may have begun a rebalance.
        }
    }

    public Task OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions) => NoteAsync("lost", partitions);

    private Task NoteAsync(string what, IReadOnlyCollection<TopicPartition> partitions)
    {
        lock (_read)
        {
            _told.Add($"{what} {string.Join(' ', partitions.Select(static partition => partition.Partition).Order())}".TrimEnd());
        }

        return Task.CompletedTask;
    }

    private async Task PollAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var records = await _consumer.PollAsync(TimeSpan.FromMilliseconds(200), _stop.Token);
                lock (_read)
                {
                    _read.AddRange(records.Select(static record => (record.TopicPartition, record.Offset)));
                }

                Volatile.Write(ref _assignment, _consumer.Assignment.ToHashSet());
                if (_commits && records.Count > 0)
                {
                    // Not given up when the member is stopped: who reads has committed.
                    await _consumer.CommitAsync();
                }
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (CommitFailedException e) when (e.Code == ErrorCode.RebalanceInProgress)
            {
                // Between two generations; a cooperative member still has what it read, and commits it with the next, or before it gives it up.
            }
        }
    }
}
