using System.ComponentModel;

namespace Barnabas.Storage.Epochs;

/// <summary>A leader epoch and the first offset that was written in it. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct EpochEntry(int Epoch, long StartOffset);
