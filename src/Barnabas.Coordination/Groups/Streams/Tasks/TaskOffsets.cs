using System.Collections.ObjectModel;

namespace Barnabas.Coordination.Groups.Streams.Tasks;

/// <summary>
/// How far a member's local state of each task has got, and where the task's changelogs end. Both are sums over the task's stores. Immutable.
/// </summary>
internal sealed record TaskOffsets(IReadOnlyDictionary<TaskId, long> Offsets, IReadOnlyDictionary<TaskId, long> EndOffsets)
{
    public static TaskOffsets None { get; } = new(ReadOnlyDictionary<TaskId, long>.Empty, ReadOnlyDictionary<TaskId, long>.Empty);
}
