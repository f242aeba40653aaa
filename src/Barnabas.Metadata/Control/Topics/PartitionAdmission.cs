namespace Barnabas.Metadata.Control.Topics;

/// <summary>Asked for each topic of a request that is otherwise in order, with the number of partitions that it gains or loses. An error leaves the topic as it is.</summary>
internal delegate ApiError PartitionAdmission(int partitions);
