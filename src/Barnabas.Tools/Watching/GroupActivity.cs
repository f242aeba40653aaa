using Barnabas.Client.Administration.Groups;

namespace Barnabas.Tools.Watching;

/// <summary>A group with the number of topics it reads, the sum of its known lags, and the reasons for them. Immutable.</summary>
internal sealed record GroupActivity(string Name, GroupState State, int Members, int Topics, long Lag, double? Out, string? Reason = null);
