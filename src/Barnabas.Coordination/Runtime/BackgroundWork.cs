namespace Barnabas.Coordination.Runtime;

/// <summary>Work that runs outside the loop. Its result is then handled on the loop, as is a failure if it throws.</summary>
internal sealed record BackgroundWork(Func<Action<Decision>> Run, Action<Decision> Failed);
