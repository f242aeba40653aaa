using System.Buffers;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>Batches in memory that the reader now owns. There is no memory on an error or at the end of the log.</summary>
internal readonly record struct CoordinatorRead(ErrorCode Error, IMemoryOwner<byte>? Memory, int Length);
