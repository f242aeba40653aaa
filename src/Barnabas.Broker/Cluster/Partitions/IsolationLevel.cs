using System.ComponentModel;

namespace Barnabas.Broker.Fetching;

/// <summary>Whether a reader sees records of open transactions (KIP-98).</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum IsolationLevel : sbyte
{
    ReadUncommitted = 0,
    ReadCommitted = 1,
}
