namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>A violation, and the way to it.</summary>
/// <param name="Sequence">The operations after the setup, such as <c>CutLast[Kill at 2: SyncFile 0.log], Kill, Flush</c>.</param>
/// <param name="Violation">What is wrong.</param>
/// <param name="Crash">When the power failed and what it left; empty if no power cut was needed.</param>
internal sealed record Finding(string Sequence, Violation Violation, Lazy<string> Crash)
{
    public override string ToString() => $"{Violation.Rule}: {Sequence}\n  {Violation.Detail}\n  {Crash.Value}";
}
