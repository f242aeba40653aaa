namespace Barnabas.Broker.Configuration;

/// <summary>Whether a configuration key has an effect on this broker.</summary>
internal enum ConfigStatus
{
    /// <summary>Parsed, checked and shown, but without effect yet. The broker warns about the key at start.</summary>
    NotActedOn,

    /// <summary>Has the documented effect.</summary>
    ActedOn,

    /// <summary>Removed in Kafka 4. Accepted for older files, clients and tools, but only causes a warning.</summary>
    Only39,

    /// <summary>Tunes a part of Apache Kafka that this broker does not have. Parsed, checked and shown, without a warning.</summary>
    NotNeeded,
}
