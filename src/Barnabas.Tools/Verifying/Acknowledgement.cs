namespace Barnabas.Tools.Verifying;

/// <summary>An entry of <c>--ack-pattern</c>.</summary>
internal enum Acknowledgement
{
    Accept,
    Release,
    Reject,
    Renew,
}
