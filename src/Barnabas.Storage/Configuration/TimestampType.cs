namespace Barnabas.Storage.Configuration;

/// <summary>Whose clock the timestamps of a topic come from (<c>message.timestamp.type</c>).</summary>
internal enum TimestampType : byte
{
    CreateTime = 0,
    LogAppendTime = 1,
}
