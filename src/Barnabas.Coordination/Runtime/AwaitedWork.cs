namespace Barnabas.Coordination.Runtime;

/// <summary>A call to something outside the shard, which does not block. Its result is then handled on the loop, as is a failure if it throws.</summary>
internal sealed record AwaitedWork(Func<Task<Action<Decision>>> Start, Action<Decision> Failed);
