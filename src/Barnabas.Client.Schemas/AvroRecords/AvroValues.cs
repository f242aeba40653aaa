using System.Collections;
using Avro;
using Avro.Generic;
using Avro.Specific;
using Avro.Util;

namespace Barnabas.Client.Schemas.AvroRecords;

/// <summary>Creates the objects that hold Avro's values: generic ones, or of the types that avrogen declares. Immutable.</summary>
/// <param name="root">An instance of the application's class, or null for generic values.</param>
internal sealed class AvroValues(ISpecificRecord? root)
{
    public static AvroValues Generic { get; } = new(null);

    public bool IsSpecific => root is not null;

    /// <summary>Null unless the schema has a logical type for which Apache.Avro or the application has a .NET type.</summary>
    public static LogicalSchema? ConversionOf(Schema schema) =>
        schema is LogicalSchema { LogicalType: not UnknownLogicalType } logical ? logical : null;

    public static Schema BaseOf(Schema schema) => schema is LogicalSchema logical ? BaseOf(logical.BaseSchema) : schema;

    public static Type ClassNamed(string fullName) =>
        AvroSchemas.Checked(() => ObjectCreator.Instance.GetType(fullName, Schema.Type.Record));

    public static void Put(object record, int position, object? value)
    {
        if (record is GenericRecord generic)
        {
            generic.Add(position, value);
        }
        else
        {
            ((ISpecificRecord)record).Put(position, value);
        }
    }

    public Func<object> RecordFactory(RecordSchema schema) => IsSpecific ? Factory<object>(TypeOf(schema)) : () => new GenericRecord(schema);

    public Func<IList> ListFactory(Schema items) => Factory<IList>(typeof(List<>).MakeGenericType(TypeOf(items)));

    public Func<IDictionary> MapFactory(Schema values) =>
        Factory<IDictionary>(typeof(Dictionary<,>).MakeGenericType(typeof(string), TypeOf(values)));

    public Func<int, object> EnumFactory(EnumSchema schema)
    {
        if (!IsSpecific)
        {
            return position => new GenericEnum(schema, schema[position]);
        }

        // A class that was not generated may cast the number to an enum of any name.
        Type? type = FindType(schema);
        return position => type is { IsEnum: true } ? Enum.ToObject(type, position) : position;
    }

    public Func<byte[], object> FixedFactory(Schema holder)
    {
        if (BaseOf(holder) is not FixedSchema schema)
        {
            return _ => new GenericRecord((RecordSchema)holder);
        }

        Type type = TypeOf(holder);
        Func<GenericFixed> create = type == typeof(object) ? () => new GenericFixed(schema) : Factory<GenericFixed>(type);
        return bytes =>
        {
            GenericFixed value = create();
            value.Value = bytes;
            return value;
        };
    }

    private static Type? FindType(Schema schema)
    {
        try
        {
            return ObjectCreator.Instance.GetType(schema.Fullname, schema.Tag);
        }
        catch (AvroException)
        {
            // The library has no other way to say that there is none.
            return null;
        }
    }

    private static Func<T> Factory<T>(Type type) => () => (T)Activator.CreateInstance(type)!;

    private Type TypeOf(Schema schema) => schema switch
    {
        _ when root is null => typeof(object),

        // avrogen generates no class for a fixed whose logical type it does not know, such as a duration.
        LogicalSchema { LogicalType: UnknownLogicalType, BaseSchema: FixedSchema bytes } => FindType(bytes) ?? typeof(object),
        LogicalSchema logical => ConversionOf(logical)?.LogicalType.GetCSharpType(false) ?? TypeOf(logical.BaseSchema),
        NamedSchema => schema.Fullname == root.Schema.Fullname ? root.GetType() : ClassNamed(schema.Fullname),
        ArraySchema array => typeof(IList<>).MakeGenericType(TypeOf(array.ItemSchema)),
        MapSchema map => typeof(IDictionary<,>).MakeGenericType(typeof(string), TypeOf(map.ValueSchema)),
        UnionSchema { Schemas: [{ Tag: Schema.Type.Null }, var other] } => OrNull(TypeOf(other)),
        UnionSchema { Schemas: [var other, { Tag: Schema.Type.Null }] } => OrNull(TypeOf(other)),
        _ => AvroSchemas.PrimitiveNamed(schema.Name) ?? typeof(object),
    };

    private static Type OrNull(Type type) => type.IsValueType ? typeof(Nullable<>).MakeGenericType(type) : type;
}
