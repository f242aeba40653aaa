using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Records.Serialization;

namespace Barnabas.Client.Serialization;

/// <summary>The built-in serializers. Their output is identical to that of the Java client's serializers for the same types. Thread-safe.</summary>
public static class Serializers
{
    /// <summary>Text in UTF-8, like <c>StringSerializer</c>.</summary>
    public static ISerializer<string?> Utf8 { get; } = new Utf8Serializer();

    /// <summary>Unchanged bytes, like <c>ByteArraySerializer</c>.</summary>
    public static ISerializer<byte[]?> Bytes { get; } = new BytesSerializer();

    /// <summary>Unchanged bytes; never null on the wire.</summary>
    public static ISerializer<ReadOnlyMemory<byte>> Memory { get; } = new MemorySerializer();

    /// <summary>One byte, 0 or 1, like <c>BooleanSerializer</c>.</summary>
    public static ISerializer<bool> Boolean { get; } = new FixedSizeSerializer<bool>(1, static (target, value) => target[0] = value ? (byte)1 : (byte)0);

    /// <summary>Two bytes, big-endian, like <c>ShortSerializer</c>.</summary>
    public static ISerializer<short> Int16 { get; } = new FixedSizeSerializer<short>(sizeof(short), BinaryPrimitives.WriteInt16BigEndian);

    /// <summary>Four bytes, big-endian, like <c>IntegerSerializer</c>.</summary>
    public static ISerializer<int> Int32 { get; } = new FixedSizeSerializer<int>(sizeof(int), BinaryPrimitives.WriteInt32BigEndian);

    /// <summary>Eight bytes, big-endian, like <c>LongSerializer</c>.</summary>
    public static ISerializer<long> Int64 { get; } = new FixedSizeSerializer<long>(sizeof(long), BinaryPrimitives.WriteInt64BigEndian);

    /// <summary>Four bytes, big-endian, like <c>FloatSerializer</c>.</summary>
    public static ISerializer<float> Single { get; } = new FixedSizeSerializer<float>(sizeof(float), BinaryPrimitives.WriteSingleBigEndian);

    /// <summary>Eight bytes, big-endian, like <c>DoubleSerializer</c>.</summary>
    public static ISerializer<double> Double { get; } = new FixedSizeSerializer<double>(sizeof(double), BinaryPrimitives.WriteDoubleBigEndian);

    /// <summary>The text form of 36 characters in lower case, like <c>UUIDSerializer</c>.</summary>
    public static ISerializer<Guid> Guid { get; } = new GuidSerializer();

    /// <summary>Always null on the wire, like <c>VoidSerializer</c>: for records without a key or without a value.</summary>
    public static ISerializer<object?> Null { get; } = new NullSerializer();

    /// <summary>Sends null as null, and calls <paramref name="inner"/> otherwise.</summary>
    public static ISerializer<T?> OrNull<T>(ISerializer<T> inner)
        where T : struct => new OrNullSerializer<T>(inner);

    /// <summary>JSON in UTF-8, with source-generated metadata, so that the application can be trimmed. Null is null on the wire.</summary>
    /// <remarks>A value that would lose properties or public fields is refused with a <see cref="NotSupportedException"/>.</remarks>
    public static ISerializer<T?> Json<T>(JsonTypeInfo<T> type) => new JsonValueSerializer<T>(OwnTypeJson.Of(JsonLossGuard.Of(type)));

    /// <summary>JSON in UTF-8. Null is null on the wire.</summary>
    /// <remarks>A value that would lose properties or public fields is refused with a <see cref="NotSupportedException"/>.</remarks>
    [RequiresUnreferencedCode("Reflects over the type: pass a JsonTypeInfo if the application is trimmed.")]
    [RequiresDynamicCode("Reflects over the type: pass a JsonTypeInfo if the application is compiled ahead of time.")]
    public static ISerializer<T?> Json<T>(JsonSerializerOptions? options = null)
    {
        options ??= JsonSerializerOptions.Default;
        options.MakeReadOnly(populateMissingResolver: true);
        return Json((JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)));
    }

    /// <summary>Creates a serializer from a function. Only null values are null on the wire.</summary>
    public static ISerializer<T> From<T>(Action<T, IBufferWriter<byte>> write) => new FunctionSerializer<T>(write);
}
