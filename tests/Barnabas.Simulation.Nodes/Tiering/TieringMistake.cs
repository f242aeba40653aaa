namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>Faults that can be built into a run with tiered topics, to see that it notices them.</summary>
internal enum TieringMistake
{
    None,

    /// <summary>The store loses a segment, and brokers delete its last copy.</summary>
    ForgetfulStore,

    /// <summary>A restore point does not say which open transactions have committed.</summary>
    ForgottenCommits,
}
