namespace Barnabas.Interop.Tests.Verification.Histories;

/// <summary>An anomaly, with the index of an operation of the history that shows it.</summary>
internal sealed record Finding(Anomaly Anomaly, int Operation, string Evidence)
{
    /// <summary>Kafka does not isolate the writes of concurrent transactions, and a group moves partitions between its members.</summary>
    public bool IsAllowed => Anomaly is Anomaly.InternalSendSkip or Anomaly.WriteCycle or Anomaly.WriteReadCycle or Anomaly.RebalanceJump;

    public override string ToString() => $"operation {Operation}: {Evidence}";
}
