using Barnabas.Schemas.Languages;

namespace Barnabas.Client.Schemas.Registry;

/// <summary>What a serializer has to know of one schema language. Thread-safe.</summary>
internal interface IWritingFormat<T>
{
    SchemaType Type { get; }

    LocalSchema<T> SchemaOf(T value);

    /// <summary>The schema with this <see cref="LocalSchema{T}.Saved"/>, for payloads that are written already.</summary>
    LocalSchema<T> Restore(string[] saved);
}
