using System.Text.Json.Nodes;
using Barnabas.Client.Administration.Configs;
using Barnabas.Network.Security;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Dumping;

/// <summary>Records of the metadata log (KIP-631), without the secrets that it holds in plain text. Immutable.</summary>
/// <param name="isPublicKey">Whether the value of a broker's configuration key may be shown.</param>
/// <param name="undecoded">Shows the records that have no secret, if the user has not asked to decode them.</param>
internal sealed class MetadataRecordTexts(Predicate<string> isPublicKey, IRecordTexts? undecoded = null) : IRecordTexts
{
    private readonly RecordSchemas _schemas = RecordSchemas.Load("metadata");

    /// <summary>Whether a file belongs to the metadata log, judging by its path.</summary>
    public static bool AreIn(string file) => Path.GetExtension(file) == ".checkpoint" || new FileInfo(file).Directory?.Name == "__cluster_metadata-0";

    public (string? Key, string? Value) Of(in Record record)
    {
        try
        {
            bool hasSecret = false;
            string text = MessageFrame.Read(record.Value ?? default, _schemas, "metadata", (name, version, data) =>
            {
                foreach (string field in SecretsOf(name, data))
                {
                    data[field] = SecretText.Hidden;
                    hasSecret = true;
                }

                if (name == "ConfigRecord" && (string?)data["value"] is { } value && SecretText.Redact(value) is var redacted && redacted != value)
                {
                    data["value"] = redacted;
                    hasSecret = true;
                }

                return MessageJson.Text(new JsonObject { ["type"] = JavaConstant.Of(name), ["version"] = version, ["data"] = data });
            });
            return hasSecret || undecoded is null ? (null, text) : undecoded.Of(record);
        }
        catch (ProtocolException e)
        {
            return (null, $"Error at {record.Offset}, skipping. {e.Message}");
        }
    }

    private string[] SecretsOf(string name, JsonObject data) => name switch
    {
        "UserScramCredentialRecord" => ["salt", "storedKey", "serverKey"],
        "ConfigRecord" when (sbyte)data["resourceType"]! == (sbyte)ConfigResourceType.Broker && data["value"] is not null && !isPublicKey((string)data["name"]!) => ["value"],
        _ => [],
    };
}
