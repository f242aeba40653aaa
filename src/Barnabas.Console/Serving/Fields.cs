namespace Barnabas.WebConsole.Serving;

/// <summary>A JSON object in a response. Its values are types that <see cref="ApiJson"/> lists, or sequences of them.</summary>
internal sealed class Fields : Dictionary<string, object?>;
