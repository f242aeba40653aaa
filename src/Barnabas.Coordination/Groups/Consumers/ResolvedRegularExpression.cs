using System.Collections.Immutable;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>The topics that matched a regular expression at some point. Immutable.</summary>
/// <param name="Topics">The names in ordinal order.</param>
/// <param name="Version">The metadata offset as of which the topics were looked up.</param>
/// <param name="TimestampMs">When they were looked up, in milliseconds since the epoch.</param>
internal sealed record ResolvedRegularExpression(ImmutableArray<string> Topics, long Version, long TimestampMs)
{
    public static ResolvedRegularExpression None { get; } = new([], 0, 0);
}
