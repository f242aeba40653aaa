using Barnabas.Coordination.Catalog;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// The coordinator of one partition as a pure state machine. Each call takes an event and writes its consequences into the <see cref="Decision"/>.
/// Owned by its partition's loop. State that is kept in records changes only through <see cref="Replay"/>; other state, such as waiting requests and
/// timers, may change at once.
/// </summary>
internal interface ICoordinatorShard
{
    /// <summary>
    /// Applies a record that was appended by this shard or by an earlier owner of the partition. A record in a transaction has a producer id
    /// (otherwise -1) and takes effect when <see cref="ReplayTransactionEnd"/> says so.
    /// </summary>
    void Replay(CoordinatorRecord record, long offset, long producerId, short producerEpoch);

    void ReplayTransactionEnd(long producerId, short producerEpoch, bool committed);

    /// <summary>Called after the whole partition has been replayed. From now on timers run.</summary>
    void OnLoaded(Decision decision);

    /// <summary>Called when the partition has another leader. All waiting requests get an error, and the shard is not used again.</summary>
    void OnUnloaded(Decision decision);

    void OnTimer(TimerKey timer, Decision decision);

    void OnCatalog(CatalogChange change, Decision decision);

    /// <summary>The error for the clients of a decision whose records do not fit into a batch.</summary>
    ErrorCode ErrorIfTooLarge(Decision decision) => ErrorCode.UnknownServerError;
}
