namespace Barnabas.Coordination.Groups.Streams.Tasks;

/// <summary>A member as the assignor sees it.</summary>
/// <param name="MemberId">The member's id.</param>
/// <param name="ProcessId">The process whose thread the member is.</param>
/// <param name="Assigned">The tasks that it has now.</param>
/// <param name="Target">The tasks that it was last meant to have.</param>
/// <param name="Offsets">How far its local state of tasks has got, including tasks that it had before a restart.</param>
internal sealed record TaskCandidate(string MemberId, string ProcessId, TaskSet Assigned, TaskSet Target, IReadOnlyDictionary<TaskId, long> Offsets);
