using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Schemas;

internal static partial class RegistryLog
{
    public const string Name = "Barnabas.Broker.Schemas.SchemaRegistry";

    [LoggerMessage(Level = LogLevel.Information, Message = "The schema registry has loaded {Schemas} schemas in {Subjects} subjects from _schemas, up to offset {End}")]
    public static partial void Loaded(ILogger logger, int schemas, int subjects, long end);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The topic _schemas was deleted, so the schema registry has dropped its {Schemas} schemas")]
    public static partial void Deleted(ILogger logger, int schemas);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The controller refuses to record the ids of _schemas ({Error}), so that topic can be deleted, and its ids be given out again. "
            + "The brokers need ALTER_CONFIGS on the cluster")]
    public static partial void Unrecorded(ILogger logger, ErrorCode error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The topic _schemas has lost committed records below offset {Offset}, as after an unclean election, so the schema registry loads it again")]
    public static partial void Truncated(ILogger logger, long offset);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The record of _schemas at offset {Offset} is not as a schema registry writes it: {Problem}")]
    public static partial void OddRecord(ILogger logger, long offset, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The schema registry cannot serve all calls: {Reason}")]
    public static partial void Unavailable(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The schema registry failed to {Task}")]
    public static partial void Failed(ILogger logger, Exception failure, string task);
}
