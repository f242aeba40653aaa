namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Called for each otherwise valid topic of a request, with the number of partitions that it gains or loses. An error leaves the topic unchanged.
/// </summary>
internal delegate ApiError PartitionAdmission(int partitions);
