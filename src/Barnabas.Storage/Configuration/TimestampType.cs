using System.ComponentModel;

namespace Barnabas.Storage;

/// <summary>Whose clock the timestamps of a topic come from (<c>message.timestamp.type</c>).</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum TimestampType : byte
{
    CreateTime = 0,
    LogAppendTime = 1,
}
