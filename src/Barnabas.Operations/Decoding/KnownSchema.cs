using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Decoding;

/// <summary>The outcome of looking up an id: a parsed schema, or a fault.</summary>
internal sealed record KnownSchema(SchemaId Id, string? Fault, RemoteSchema? Remote = null, ParsedSchema? Parsed = null);
