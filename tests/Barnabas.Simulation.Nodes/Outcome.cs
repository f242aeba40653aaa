namespace Barnabas.Simulation.Nodes;

/// <summary>How a seed went. The same seed has the same trace hash in every process.</summary>
internal sealed record Outcome(int Seed, ulong TraceHash, string Work, Features Features, string? Failure)
{
    public override string ToString() => $"seed {Seed} {TraceHash:x16} {Work} {(Failure is null ? "ok" : $"[{Features}] {Failure}")}";
}
