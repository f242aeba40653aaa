using System.Text.Json.Nodes;

namespace Barnabas.Metadata.Znodes.Formats;

/// <summary><c>/controller</c>: the node that is the cluster's controller.</summary>
/// <param name="NodeId">The controller's node id.</param>
/// <param name="QuorumEpoch">During a migration, the epoch in which it leads the KRaft quorum; otherwise -1.</param>
internal readonly record struct ControllerClaim(int NodeId, int QuorumEpoch = -1)
{
    public static ControllerClaim Nobody => new(-1);

    public bool IsOfQuorum => QuorumEpoch >= 0;

    public static ControllerClaim Read(byte[] data)
    {
        JsonObject json = ZnodeJson.Parse(data);
        return new(json.Int("brokerid"), json.ContainsKey("kraftControllerEpoch") ? json.Int("kraftControllerEpoch") : -1);
    }

    public byte[] Write(long nowMs) => ZnodeJson.ToBytes(new() { ["version"] = 2, ["brokerid"] = NodeId, ["timestamp"] = $"{nowMs}", ["kraftControllerEpoch"] = QuorumEpoch });
}
