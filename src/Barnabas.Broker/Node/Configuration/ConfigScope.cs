using System.ComponentModel;

namespace Barnabas.Broker.Configuration;

/// <summary>The type of resource that a configuration key belongs to.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum ConfigScope
{
    Broker,
    Topic,
    Group,
}
