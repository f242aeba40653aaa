using System.Collections.Immutable;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Transactions;

/// <summary>
/// The response to a request to add or verify partitions. For a verification, <paramref name="Missing"/> lists the partitions that are not in the transaction.
/// Immutable.
/// </summary>
internal sealed record PartitionsAnswer(ErrorCode Error, ImmutableHashSet<TransactionPartition> Missing)
{
    public static PartitionsAnswer Fine { get; } = new(ErrorCode.None, []);

    public static PartitionsAnswer Refused(ErrorCode error) => new(error, []);

    public ErrorCode ErrorOf(TransactionPartition partition) => Error != ErrorCode.None ? Error : Missing.Contains(partition) ? ErrorCode.TransactionAbortable : ErrorCode.None;
}
