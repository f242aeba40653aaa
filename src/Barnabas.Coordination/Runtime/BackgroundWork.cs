using System.ComponentModel;

namespace Barnabas.Coordination.Runtime;

/// <summary>Work that runs outside the loop. Its result is then handled on the loop, as is a failure if it throws.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BackgroundWork(Func<Action<Decision>> Run, Action<Decision> Failed);
