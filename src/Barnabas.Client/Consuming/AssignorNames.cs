using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Consuming;

/// <summary>
/// The names of the built-in assignors in <c>partition.assignment.strategy</c>: Kafka's class names, with or without their package, or the protocol names that
/// the members of a group agree on. Stateless.
/// </summary>
internal static class AssignorNames
{
    private const string Package = "org.apache.kafka.clients.consumer.";

    /// <summary>The prefix of class names in configurations that Kafka prints.</summary>
    private const string ClassPrefix = "class ";

    private static readonly (string Class, IConsumerAssignor Assignor)[] Known =
    [
        ("RangeAssignor", new RangeConsumerAssignor()),
        ("RoundRobinAssignor", new RoundRobinConsumerAssignor()),
        ("StickyAssignor", new StickyConsumerAssignor()),
        ("CooperativeStickyAssignor", new CooperativeStickyConsumerAssignor()),
    ];

    public static string NameOf(IConsumerAssignor assignor) =>
        Array.Find(Known, known => known.Assignor.GetType() == assignor.GetType()).Class is { } name ? Package + name : assignor.GetType().Name;

    /// <exception cref="ClientConfigurationException">The list holds another name.</exception>
    public static IReadOnlyList<IConsumerAssignor> Parse(string list) =>
        [.. list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Find)];

    private static IConsumerAssignor Find(string name)
    {
        string simple = name.StartsWith(ClassPrefix, StringComparison.Ordinal) ? name[ClassPrefix.Length..].Trim() : name;
        simple = simple.StartsWith(Package, StringComparison.Ordinal) ? simple[Package.Length..] : simple;
        return Array.Find(Known, known => known.Class == simple || Spelling.AreSame(known.Assignor.Name, simple)).Assignor
            ?? throw new ClientConfigurationException($"partition.assignment.strategy has '{name}'; allowed here are {string.Join(", ", Known.Select(static known => known.Assignor.Name))}, and Kafka's classes for them. Set any other in code.");
    }
}
