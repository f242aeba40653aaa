using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Administration;

/// <summary>Options of a single call. Immutable.</summary>
public record CallOptions
{
    /// <summary>The timeout for the call with all its attempts, or null for <c>default.api.timeout.ms</c>.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// For a restore: the only topic that the call may change. Creating a topic replaces that one. Deleting by id, altering
    /// settings and setting a group's offsets fail for any other.
    /// </summary>
    internal TopicCondition? Condition { get; init; }

    /// <summary>For a restore that creates a topic.</summary>
    internal TopicInheritance? Inheritance { get; init; }

    /// <summary>The tagged fields of each topic in the request. A controller that does not know them ignores them.</summary>
    internal List<RawTaggedField>? TopicFields()
    {
        List<RawTaggedField>? fields = Condition is null ? null : [ExtensionField.Of(ExtensionTags.TopicCondition, Condition)];
        return Inheritance is null ? fields : [.. fields ?? [], ExtensionField.Of(ExtensionTags.TopicInheritance, Inheritance)];
    }
}
