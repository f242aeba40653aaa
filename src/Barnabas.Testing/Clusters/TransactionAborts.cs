using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Protocol.Messages;

namespace Barnabas.Testing.Clusters;

/// <summary>
/// Chooses the commits that the brokers refuse because a test has asked for an abort. A transaction is known by a topic that it
/// has written to, because a service also commits transactions without records. Thread-safe.
/// </summary>
internal sealed class TransactionAborts(Func<IAdminClient> admin)
{
    private readonly Lock _gate = new();
    private readonly List<(string Topic, TaskCompletionSource Refused)> _wanted = [];

    public bool AreWanted
    {
        get
        {
            lock (_gate)
            {
                return _wanted.Count > 0;
            }
        }
    }

    /// <exception cref="TimeoutException">No such transaction has tried to commit. A later one is left alone.</exception>
    public async Task NextAsync(string topic, TimeSpan bound)
    {
        var refused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _wanted.Add((topic, refused));
        }

        await refused.Task.WaitAsync(bound, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (_wanted.Remove((topic, refused)))
            {
                throw new TimeoutException(
                    $"Timed out after {bound.TotalSeconds:0.###} s waiting until a transaction that has written to {topic} commits. "
                    + "Ask for the abort before you send the input, and await it afterwards.");
            }
        }
    }

    /// <summary>Whether to refuse this request. Each refusal completes one <see cref="NextAsync"/>.</summary>
    public async Task<bool> RefusesAsync(EndTxnRequest request, CancellationToken cancellation)
    {
        if (!request.Committed)
        {
            return false;
        }

        // A request may be the repeat of a commit that has succeeded, or come from a producer that has been fenced.
        string id = request.TransactionalId;
        var described = await admin().DescribeTransactionsAsync([id], cancellation: cancellation).ConfigureAwait(false);
        if (described[id] is not { IsSuccess: true, Value: { State: TransactionState.Ongoing } transaction }
            || (transaction.ProducerId, transaction.ProducerEpoch) != (request.ProducerId, request.ProducerEpoch))
        {
            return false;
        }

        lock (_gate)
        {
            int first = _wanted.FindIndex(wanted => transaction.Partitions.Any(partition => partition.Topic == wanted.Topic));
            if (first >= 0)
            {
                _wanted[first].Refused.SetResult();
                _wanted.RemoveAt(first);
            }

            return first >= 0;
        }
    }
}
