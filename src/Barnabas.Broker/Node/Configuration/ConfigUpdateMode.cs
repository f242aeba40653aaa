namespace Barnabas.Broker.Configuration;

/// <summary>How a broker's configuration key can be changed.</summary>
internal enum ConfigUpdateMode
{
    /// <summary>Only by a restart.</summary>
    ReadOnly,

    /// <summary>Dynamically, for each broker separately.</summary>
    PerBroker,

    /// <summary>Dynamically, for each broker separately or as a default for the whole cluster.</summary>
    ClusterWide,
}
