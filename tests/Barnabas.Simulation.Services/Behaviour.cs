namespace Barnabas.Simulation.Services;

/// <summary>What a handler does with a record.</summary>
internal enum Behaviour
{
    Succeeds,
    FailsOnce,
    Fails,

    /// <summary>Until <see cref="World.Gate"/> opens, or the handler is cancelled.</summary>
    Hangs,
    CrashesOnce,
    Crashes,
}
