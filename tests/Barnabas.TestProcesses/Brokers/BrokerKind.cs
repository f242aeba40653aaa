namespace Barnabas.Tests.Processes;

/// <summary>Whose broker a <see cref="BrokerProcess"/> runs.</summary>
public enum BrokerKind
{
    Barnabas,
    Apache,

    /// <summary>Apache Kafka 3.9, the last that speaks the oldest request versions.</summary>
    Apache39,

    /// <summary>Apache Kafka 4.4, whose new clusters have feature levels that 4.3 does not know.</summary>
    Apache44,
}
