using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Records.Serialization;

namespace Barnabas.Client.Serialization;

/// <summary>
/// The built-in deserializers, compatible with the Java client's serializers for the same types. For a number or Guid, null on the wire is an error unless the
/// deserializer is wrapped in <see cref="OrNull"/>. Thread-safe.
/// </summary>
public static class Deserializers
{
    /// <summary>Text in UTF-8; malformed bytes become U+FFFD, as in Java.</summary>
    public static IDeserializer<string?> Utf8 { get; } = new Utf8Deserializer();

    public static IDeserializer<byte[]?> Bytes { get; } = new BytesDeserializer();

    /// <summary>A copy of the bytes; empty for null.</summary>
    public static IDeserializer<ReadOnlyMemory<byte>> Memory { get; } = new MemoryDeserializer();

    public static IDeserializer<bool> Boolean { get; } = new FixedSizeDeserializer<bool>(1, static bytes => bytes[0] switch
    {
        0 => false,
        1 => true,
        byte other => throw new InvalidDataException($"A boolean is one byte, 0 or 1, not {other}."),
    });

    public static IDeserializer<short> Int16 { get; } = new FixedSizeDeserializer<short>(sizeof(short), BinaryPrimitives.ReadInt16BigEndian);

    public static IDeserializer<int> Int32 { get; } = new FixedSizeDeserializer<int>(sizeof(int), BinaryPrimitives.ReadInt32BigEndian);

    public static IDeserializer<long> Int64 { get; } = new FixedSizeDeserializer<long>(sizeof(long), BinaryPrimitives.ReadInt64BigEndian);

    public static IDeserializer<float> Single { get; } = new FixedSizeDeserializer<float>(sizeof(float), BinaryPrimitives.ReadSingleBigEndian);

    public static IDeserializer<double> Double { get; } = new FixedSizeDeserializer<double>(sizeof(double), BinaryPrimitives.ReadDoubleBigEndian);

    /// <summary>The text form of 36 characters, with hyphens.</summary>
    public static IDeserializer<Guid> Guid { get; } = new GuidDeserializer();

    /// <summary>Returns null without reading the bytes, for keys or values that the application does not need.</summary>
    public static IDeserializer<object?> Ignore { get; } = new IgnoreDeserializer();

    /// <summary>Returns null for null on the wire, and calls <paramref name="inner"/> otherwise.</summary>
    public static IDeserializer<T?> OrNull<T>(IDeserializer<T> inner)
        where T : struct => new OrNullDeserializer<T>(inner);

    /// <summary>JSON in UTF-8, with source-generated metadata, so that the application can be trimmed. Null on the wire is null.</summary>
    /// <remarks>A value is unreadable if it lacks a constructor parameter that is not nullable and has no default.</remarks>
    public static IDeserializer<T?> Json<T>(JsonTypeInfo<T> type) => new JsonValueDeserializer<T>(AnyCaseJson.Of(type));

    /// <summary>JSON in UTF-8. Names match in any case, and without regard to <c>_</c> and <c>-</c>. Null on the wire is null.</summary>
    /// <remarks>A value is unreadable if it lacks a constructor parameter that is not nullable and has no default.</remarks>
    [RequiresUnreferencedCode("Reflects over the type: pass a JsonTypeInfo if the application is trimmed.")]
    [RequiresDynamicCode("Reflects over the type: pass a JsonTypeInfo if the application is compiled ahead of time.")]
    public static IDeserializer<T?> Json<T>(JsonSerializerOptions? options = null) =>
        new JsonValueDeserializer<T>(AnyCaseJson.Of(typeof(T), options));
}
