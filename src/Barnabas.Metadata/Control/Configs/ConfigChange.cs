using System.ComponentModel;

namespace Barnabas.Metadata.Control.Configs;

/// <summary>One key of an incremental change.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ConfigChange(string Name, ConfigOperation Operation, string? Value);
