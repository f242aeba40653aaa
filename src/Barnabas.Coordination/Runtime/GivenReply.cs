namespace Barnabas.Coordination.Runtime;

/// <summary>A reply that is sent once its decision is committed.</summary>
internal readonly record struct GivenReply(IPendingReply To, Action Give, object Response);
