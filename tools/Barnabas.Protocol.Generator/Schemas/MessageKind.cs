namespace Barnabas.Protocol.Generator.Schemas;

internal enum MessageKind
{
    Request,
    Response,
    Record,
}
