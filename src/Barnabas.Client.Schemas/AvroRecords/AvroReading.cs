using Avro;
using Avro.Generic;
using Avro.Specific;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Languages.Avro;
using Barnabas.Schemas.Remote;

namespace Barnabas.Client.Schemas.AvroRecords;

/// <summary>Reads Avro, and resolves the writer's schema to that of <typeparamref name="T"/> if it has one. Thread-safe.</summary>
internal sealed class AvroReading<T> : IReadingFormat<T>
{
    private static readonly bool IsSpecific = typeof(T).IsAssignableTo(typeof(ISpecificRecord));

    private readonly Schema? _primitive = AvroSchemas.OfPrimitive(typeof(T));

    public AvroReading()
    {
        if (_primitive is null && !IsSpecific && typeof(T) != typeof(GenericRecord))
        {
            throw AvroSchemas.Unsupported(typeof(T));
        }
    }

    public SchemaType? Type => SchemaType.Avro;

    public PayloadReader<T> ReaderOf(RemoteSchema writer, string topic) => ReaderOf(writer, Plan);

    /// <param name="writer">The registered schema.</param>
    /// <param name="plan">Called once for the schema, or for each branch if it is a union.</param>
    public static PayloadReader<T> ReaderOf(RemoteSchema writer, Func<AvroType, Func<BoundedDecoder, object?>> plan)
    {
        AvroType root = ((AvroSchema)writer.Parsed).Root;
        if (root.Kind != AvroKind.Union)
        {
            var read = plan(root);
            return (_, body) => Cast(read(Open(root, body)));
        }

        // A topic with several types of records has a union. A branch that the application cannot read must not make the others unreadable.
        var branches = root.Branches.Select(branch => new Lazy<Func<BoundedDecoder, object?>>(() => plan(branch))).ToArray();
        return (_, body) =>
        {
            BoundedDecoder decoder = new(body);
            int index = decoder.ReadIndex(branches.Length);
            return root.Branches[index].Kind == AvroKind.Null ? Framing.Null<T>()! : Cast(branches[index].Value(decoder));
        };
    }

    /// <summary>Serializers write a schema of only bytes without its length.</summary>
    public static BoundedDecoder Open(AvroType writer, ReadOnlyMemory<byte> payload) =>
        new(writer.Kind == AvroKind.Bytes ? (byte[])[.. AvroScalars.Long(payload.Length), .. payload.Span] : payload);

    /// <exception cref="InvalidSchemaException">The reader cannot read the writer's data.</exception>
    public static Func<BoundedDecoder, object?> Resolve(AvroType writer, AvroType reader, Schema holder, AvroValues values)
    {
        try
        {
            return new AvroResolution(values).Plan(writer, reader, holder);
        }
        catch (InvalidSchemaException e)
        {
            var reasons = AvroCompatibility.Check(reader, writer).Select(static reason => $"At {reason.Path}: {reason.Description}");
            throw new InvalidSchemaException(
                $"Avro cannot resolve the writer's schema {writer} to the reader's {reader}. {string.Join(' ', reasons.DefaultIfEmpty(e.Message))}", e);
        }
    }

    private Func<BoundedDecoder, object?> Plan(AvroType writer)
    {
        var instance = IsSpecific ? (ISpecificRecord?)Activator.CreateInstance(ClassFor(writer)) : null;
        return (instance?.Schema ?? _primitive) is { } own
            ? Resolve(writer, AvroSchemas.Parse(own).Root, own, new AvroValues(instance))
            : Resolve(writer, writer, AvroHolders.Of(writer), AvroValues.Generic);
    }

    private static Type ClassFor(AvroType writer)
    {
        if (!typeof(T).IsAbstract)
        {
            return typeof(T);
        }

        return writer.Kind == AvroKind.Record && AvroValues.ClassNamed(writer.FullName) is var type && type.IsAssignableTo(typeof(T))
            ? type
            : throw new InvalidSchemaException($"The application has no {typeof(T).Name} named {writer}.");
    }

    private static T Cast(object? value) =>
        value is T wanted ? wanted : throw new InvalidDataException($"It is {value?.GetType().Name ?? "null"}, not {typeof(T).Name}.");
}
