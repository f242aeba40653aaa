using Barnabas.Protocol.Records;

namespace Barnabas.Tools.Dumping;

/// <summary>Turns the keys and values of records into readable text.</summary>
internal interface IRecordTexts
{
    /// <summary>Returns the key and value as text, or null for one that is not shown.</summary>
    (string? Key, string? Value) Of(in Record record);
}
