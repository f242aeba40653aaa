using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Configuration;

/// <summary>Which parts of a topic's records must name a registered schema. Immutable.</summary>
/// <param name="Key">Null if keys are not validated.</param>
/// <param name="Value">Null if values are not validated.</param>
internal sealed record SchemaRules(SubjectStrategy? Key, SubjectStrategy? Value)
{
    /// <summary>Confluent's class names, in the order of <see cref="SubjectStrategy"/>.</summary>
    public static readonly string[] StrategyNames =
    [
        "io.confluent.kafka.serializers.subject.TopicNameStrategy",
        "io.confluent.kafka.serializers.subject.RecordNameStrategy",
        "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
    ];

    public bool NeedsRecordNames => Key is not (null or SubjectStrategy.TopicName) || Value is not (null or SubjectStrategy.TopicName);

    /// <summary>Returns null for a topic that validates nothing.</summary>
    public static SchemaRules? Of(TopicConfiguration topic)
    {
        var key = StrategyOf(
            topic.Get(TopicConfigs.ConfluentKeySchemaValidation),
            topic.Get(TopicConfigs.ConfluentKeySubjectNameStrategy));
        var value = StrategyOf(
            topic.Get(TopicConfigs.ConfluentValueSchemaValidation),
            topic.Get(TopicConfigs.ConfluentValueSubjectNameStrategy));
        return key is null && value is null ? null : new(key, value);
    }

    private static SubjectStrategy? StrategyOf(bool validates, string name) =>
        validates ? (SubjectStrategy)Array.IndexOf(StrategyNames, name) : null;
}
