using System.ComponentModel;

namespace Barnabas.Broker.Configuration;

[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum ConfigImportance
{
    High,
    Medium,
    Low,
}
