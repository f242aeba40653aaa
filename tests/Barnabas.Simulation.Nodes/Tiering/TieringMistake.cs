namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>Faults that can be built into a run with tiered topics, to see that it notices them.</summary>
internal enum TieringMistake
{
    None,

    /// <summary>The store only claims to have some of the records, so brokers delete their last copy.</summary>
    ForgetfulStore,
}
