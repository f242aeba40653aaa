using Barnabas.Broker.Cluster;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Sends the ISR changes that this broker's leaders propose to the active controller. One request is in flight at a time, and carries all proposals that have
/// accumulated. Thread-safe.
/// </summary>
internal sealed partial class IsrProposals(int brokerId, Func<long> brokerEpoch, IClusterController controller, Threads threads, TimeProvider time, ILogger logger)
    : IDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Keeps a repeated failure from flooding the log.</summary>
    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private Dictionary<Partition, IsrChange> _waiting = [];
    private bool _isSending;

    /// <summary>Queues a proposal. Never waits.</summary>
    public void Add(Partition partition, IsrChange change)
    {
        lock (_gate)
        {
            // Replaces an earlier proposal that the metadata has superseded: the controller's response to that one would be mistaken for the response to this
            // one.
            _waiting[partition] = change;
            if (_isSending)
            {
                return;
            }

            _isSending = true;
        }

        _ = SendAllAsync();
    }

    public void Dispose() => _stopping.Cancel();

    private async Task SendAllAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            Dictionary<Partition, IsrChange> sent;
            lock (_gate)
            {
                if (_waiting.Count == 0)
                {
                    _isSending = false;
                    return;
                }

                (sent, _waiting) = (_waiting, []);
            }

            if (!await TrySendAsync(sent).ConfigureAwait(false))
            {
                await threads.Delay(RetryPause, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Returns whether the controller has decided on everything. The rest waits for the next request.</summary>
    private async Task<bool> TrySendAsync(Dictionary<Partition, IsrChange> proposals)
    {
        IReadOnlyCollection<KeyValuePair<Partition, IsrChange>> again = proposals;
        try
        {
            var response = await AskAsync(proposals).ConfigureAwait(false);
            again = IsrRequests.Take(proposals, response, (partition, accepted) => LogChanged(partition.Id, string.Join(',', accepted.Isr), accepted.PartitionEpoch));
        }
        catch (Exception failure)
        {
            LogFailed(failure);
            await threads.Delay(FailurePause, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (_gate)
        {
            foreach (var (partition, change) in again)
            {
                _waiting.TryAdd(partition, change);
            }
        }

        return again.Count == 0;
    }

    private async Task<AlterPartitionResponse> AskAsync(Dictionary<Partition, IsrChange> proposals)
    {
        try
        {
            return await controller.AlterPartitionAsync(IsrRequests.Create(brokerId, brokerEpoch(), proposals)).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            LogUnavailable(failure.Message);
            return new() { ErrorCode = ErrorCode.NetworkException };
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Proposing changes of the ISR failed unexpectedly; retrying. If this repeats, please report it")]
    private partial void LogFailed(Exception failure);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Partition} is in sync on brokers {Isr} (partition epoch {PartitionEpoch})")]
    private partial void LogChanged(TopicPartition partition, string isr, int partitionEpoch);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The controller could not be told which replicas are in sync; retrying: {Reason}")]
    private partial void LogUnavailable(string reason);
}
