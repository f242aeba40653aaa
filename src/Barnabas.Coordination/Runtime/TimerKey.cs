namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Identifies a timer of a shard. Setting a timer with the same key moves it. The shard defines the meaning of <paramref name="Kind"/>.
/// </summary>
internal readonly record struct TimerKey(int Kind, string Group = "", string Member = "");
