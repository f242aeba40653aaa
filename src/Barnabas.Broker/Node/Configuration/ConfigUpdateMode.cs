using System.ComponentModel;

namespace Barnabas.Broker.Configuration;

/// <summary>How a broker's configuration key can be changed.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum ConfigUpdateMode
{
    /// <summary>Only by a restart.</summary>
    ReadOnly,

    /// <summary>Dynamically, for each broker separately.</summary>
    PerBroker,

    /// <summary>Dynamically, for each broker separately or as a default for the whole cluster.</summary>
    ClusterWide,
}
