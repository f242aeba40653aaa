using System.Buffers;
using Barnabas.Schemas.Remote;

namespace Barnabas.Client.Schemas.Registry;

/// <summary>Turns the payload of a local schema into one of a registered schema, or throws if the value does not fit.</summary>
internal delegate void PayloadConversion(ReadOnlyMemory<byte> payload, IBufferWriter<byte> target);

/// <summary>The schema of the application's values, and the way to write them. There is one instance for each schema. Thread-safe.</summary>
internal abstract class LocalSchema<T>
{
    /// <summary>For the strategies that name subjects after records; null for a primitive.</summary>
    public abstract string? RecordName { get; }

    /// <summary>What follows the id, in the prefix or the header.</summary>
    public virtual byte[] MessageIndexes => [];

    public virtual LocalSchema<T> ForKeys => this;

    /// <summary>All that another process needs to find the schema's id. Outboxes store it, so its form must not change.</summary>
    public abstract string[] Saved { get; }

    public abstract void Write(T value, IBufferWriter<byte> target);

    /// <summary>The schema to register or look up. What it refers to is registered or looked up first.</summary>
    public abstract Task<SchemaSource> DescribeAsync(RegistryConnection registry, CancellationToken cancellation);

    /// <summary>What earlier releases registered for the same type; null if that is the same text.</summary>
    public virtual SchemaSource? Earlier => null;

    /// <summary>Whether <see cref="StandsFor"/> can be true, so that it is worth fetching a subject's versions.</summary>
    public virtual bool HasOtherTexts => Earlier is not null;

    /// <summary>Whether a version with another text was made from the same source as this schema.</summary>
    public virtual bool StandsFor(RemoteSchema registered) => false;

    /// <summary>Whether the schema says nothing about a record, so that a subject would check nothing with it.</summary>
    public virtual bool AllowsAnything => false;

    /// <summary>Whether a schema that <see cref="AllowsAnything"/> may be registered after this version, or as the first one.</summary>
    public virtual bool MayFollow(SchemaSource? latest) => true;

    /// <summary>Whether a version gives the same payload another meaning.</summary>
    public virtual bool Contradicts(RemoteSchema registered) => false;

    /// <summary>How to write values with a version of the registry instead. The conversion is null if the payloads are the same.</summary>
    /// <exception cref="Barnabas.Schemas.Languages.InvalidSchemaException">That version cannot hold the values.</exception>
    public abstract (byte[] MessageIndexes, PayloadConversion? Convert) AdaptTo(RemoteSchema latest);
}
