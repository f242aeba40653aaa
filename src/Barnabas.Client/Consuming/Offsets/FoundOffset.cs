using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Consuming.Offsets;

/// <summary>A broker's response for one partition: an offset, or the error. Offset -1 means that no record is recent enough. Immutable.</summary>
internal readonly record struct FoundOffset(ErrorCode Error, long Offset, long Timestamp, int? LeaderEpoch);
