namespace Barnabas.Broker.Configuration;

/// <summary>
/// Under which subject the schema of a produced key or value must be registered. The registry has an enum of its own, because reading a topic's configuration
/// must not load that assembly.
/// </summary>
internal enum SubjectStrategy
{
    TopicName,
    RecordName,
    TopicRecordName,
}
