namespace Barnabas.Simulation.Replication;

/// <summary>A transaction in one partition.</summary>
internal sealed class Transaction
{
    /// <summary>Null until its producer has decided, which it does before it asks for the marker.</summary>
    public bool? IsCommit { get; set; }
}
