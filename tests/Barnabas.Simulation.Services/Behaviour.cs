namespace Barnabas.Simulation.Services;

/// <summary>What a handler does with a record.</summary>
internal enum Behaviour
{
    Succeeds,
    FailsOnce,
    Fails,

    /// <summary>Until <see cref="World.Gate"/> opens, or the handler is cancelled.</summary>
    Hangs,

    /// <summary>Hangs, but catches every exception, and so returns without its work when it is cancelled.</summary>
    CatchesAll,

    /// <summary>Hangs in a loop, which it leaves without its work when it is cancelled.</summary>
    ReturnsEarly,

    /// <summary>Blocks its thread until the gate opens, and ignores its token.</summary>
    Blocks,

    /// <summary>Fails until the gate opens, with an exception that the services pause on.</summary>
    NeedsDatabase,
    CrashesOnce,
    Crashes,
}
