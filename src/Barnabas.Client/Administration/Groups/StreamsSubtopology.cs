using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Groups;

/// <summary>A part of a Kafka Streams topology, which is connected to the others only through topics. Immutable.</summary>
/// <param name="Id">The id that its tasks refer to.</param>
/// <param name="SourceTopics">The application's input topics that it reads.</param>
/// <param name="RepartitionSourceTopics">The repartition topics that it reads.</param>
/// <param name="RepartitionSinkTopics">The repartition topics that it writes.</param>
/// <param name="StateChangelogTopics">The changelogs of its stores.</param>
public sealed record StreamsSubtopology(
    string Id,
    ImmutableArray<string> SourceTopics,
    ImmutableArray<StreamsInternalTopic> RepartitionSourceTopics,
    ImmutableArray<string> RepartitionSinkTopics,
    ImmutableArray<StreamsInternalTopic> StateChangelogTopics);
