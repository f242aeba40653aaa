namespace Barnabas.Simulation.Services;

/// <summary>A situation that a <see cref="Scenario"/> brings about.</summary>
internal enum Step
{
    Grow,
    Expire,
    Recreate,
    Refuse,
    Offline,
    Fail,
    Hang,
    Interrupt,
    Outage,
    Crash,
    Hold,
    Wait,
    Drop,
    Share,
}
