using System.Globalization;
using System.Text;
using Barnabas.Client.Serialization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Consuming;

/// <summary>Turns bytes into text like Kafka's deserializers, which are given by their Java class or its simple name. Immutable.</summary>
internal sealed class ValueText
{
    private const string Package = "org.apache.kafka.common.serialization.";

    private readonly Func<byte[], string> _text;

    private ValueText(Func<byte[], string> text) => _text = text;

    /// <summary>The deserializer that a property names, or null if the property is not set.</summary>
    /// <exception cref="UsageException">The deserializer is unknown.</exception>
    public static ValueText? Find(IReadOnlyDictionary<string, string> properties, string key)
    {
        if (!properties.TryGetValue(key, out string? name) || name.Length == 0)
        {
            return null;
        }

        string simple = name.StartsWith(Package, StringComparison.Ordinal) ? name[Package.Length..] : name;
        return new ValueText(simple switch
        {
            "StringDeserializer" => Encoding.UTF8.GetString,
            "BooleanDeserializer" => By(Deserializers.Boolean, static value => value ? "true" : "false"),
            "ShortDeserializer" => By(Deserializers.Int16, static value => value.ToString(CultureInfo.InvariantCulture)),
            "IntegerDeserializer" => By(Deserializers.Int32, static value => value.ToString(CultureInfo.InvariantCulture)),
            "LongDeserializer" => By(Deserializers.Int64, static value => value.ToString(CultureInfo.InvariantCulture)),
            "FloatDeserializer" => By(Deserializers.Single, JavaNumber.Of),
            "DoubleDeserializer" => By(Deserializers.Double, JavaNumber.Of),
            "UUIDDeserializer" => By(Deserializers.Guid, static value => value.ToString()),
            "BytesDeserializer" => Escaped,
            "ByteArrayDeserializer" => Encoding.UTF8.GetString,
            "VoidDeserializer" => static _ => "null",
            _ => throw new UsageException($"{key} is '{name}': Java classes cannot be loaded here; use one of the deserializers in {Package}* for String, Boolean, Short, Integer, Long, Float, Double, UUID, Bytes, ByteArray and Void."),
        });
    }

    /// <exception cref="FormatException">The bytes do not have this type.</exception>
    public string Of(byte[] bytes) => _text(bytes);

    private static Func<byte[], string> By<T>(IDeserializer<T> deserializer, Func<T, string> text) => bytes =>
    {
        try
        {
            return text(deserializer.Deserialize(bytes, isNull: false, topic: "", headers: null));
        }
        catch (Exception e) when (e is InvalidDataException or ArgumentException)
        {
            throw new FormatException(e.Message, e);
        }
    };

    /// <summary>Writes printable ASCII unchanged and other bytes as \xHH, like Kafka's Bytes.</summary>
    private static string Escaped(byte[] bytes)
    {
        StringBuilder text = new(bytes.Length);
        foreach (byte each in bytes)
        {
            if (each is >= 0x20 and <= 0x7E and not (byte)'\\')
            {
                text.Append((char)each);
            }
            else
            {
                text.Append(CultureInfo.InvariantCulture, $"\\x{each:X2}");
            }
        }

        return text.ToString();
    }
}
