using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;

namespace Barnabas.Broker.Sharing;

/// <summary>What a fetch should read from the log of a share partition. Nothing is reserved: the log is read without the share partition's lock.</summary>
/// <param name="Error">Why the share partition is closed, if it is.</param>
/// <param name="Delivery">The offsets; null if there is nothing to deliver.</param>
/// <param name="ReadableEnd">The high watermark or the last stable offset.</param>
/// <param name="SkipsAborted">Whether the group reads only committed records.</param>
/// <param name="Version">The <see cref="FetchQueue.Version"/> that the plan was made for.</param>
internal readonly record struct ReadPlan(ApiError Error, DeliveryPlan? Delivery, long ReadableEnd, bool SkipsAborted, long Version);
