using System.ComponentModel;

namespace Barnabas.Broker.Configuration;

/// <summary>Related keys, with their heading in the documentation.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfigTheme(string Title, IReadOnlyList<ConfigDefinition> Definitions);
