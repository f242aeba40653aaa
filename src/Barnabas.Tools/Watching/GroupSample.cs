using System.Collections.Immutable;
using Barnabas.Client;

namespace Barnabas.Tools.Watching;

/// <summary>A group at one time. Immutable.</summary>
/// <param name="Figures">Without a rate, which needs several samples.</param>
/// <param name="Committed">The offsets from which that rate follows.</param>
internal sealed record GroupSample(GroupActivity Figures, ImmutableDictionary<TopicPartition, long> Committed)
{
    public string Name => Figures.Name;
}
