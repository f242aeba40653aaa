using System.ComponentModel;

namespace Barnabas.Coordination.Runtime;

/// <summary>A reply that is sent once its decision is committed.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct GivenReply(IPendingReply To, Action Give, object Response);
