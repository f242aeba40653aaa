namespace Barnabas.Client.Serialization;

/// <summary>The part of a record that is being serialized or deserialized.</summary>
public enum RecordPart
{
    Key,
    Value,
}
