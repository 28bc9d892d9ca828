using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport.Grpc;

/// <summary>The REST request that a gRPC request stands for.</summary>
/// <param name="Body">JSON; null if the message has no fields for a body.</param>
internal sealed record RestRequest(string Method, string Path, QueryString Query = default, byte[]? Body = null)
{
    /// <summary>
    /// The first field goes into the path if that has a placeholder. The others go into the query of GET and DELETE, and otherwise
    /// into the body.
    /// </summary>
    /// <exception cref="RpcException">A field of the path is not a name.</exception>
    public static RestRequest FromMessage(MethodDescriptor call, IMessage message)
    {
        var route = GrpcRouteTable.Routes[call.Name];
        var (method, path) = (route.Method.Method, route.Path);
        var query = IsWatch(call) ? new QueryString("?watch=true") : QueryString.Empty;
        List<FieldDescriptor> body = [];
        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            var value = field.Accessor.GetValue(message);
            if (field.FieldNumber == 1 && route.Path.Split('{', '}') is [var before, _, var after])
                path = before + ToSegment(field, (string)value) + after;
            else if (TakesBody(method) && field.Name is not ("dry_run" or "accept"))
                body.Add(field);
            else if (IsSet(field, message))
                query = query.Add(field.JsonName, Format(value));
        }

        return new RestRequest(method, path, query, body.Count == 0 ? null : Serialize(message, body));
    }

    public static bool IsWatch(MethodDescriptor call) => call.Name.StartsWith("Watch", StringComparison.Ordinal);

    public static bool TakesBody(string method) => HttpMethods.IsPost(method) || HttpMethods.IsPut(method);

    private static string ToSegment(FieldDescriptor field, string value) =>
        value is "" or "." or ".."
            ? throw new RpcException(new Status(StatusCode.InvalidArgument, $"Set '{field.Name}' to a name or an ID."))
            : value.Replace("/", "%2F", StringComparison.Ordinal);

    private static string Format(object value) =>
        value is bool flag ? (flag ? "true" : "false") : Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";

    // Empty lists are sent too: a REST route may require them.
    private static bool IsSet(FieldDescriptor field, IMessage message) =>
        field.HasPresence ? field.Accessor.HasValue(message) : field.Accessor.GetValue(message) is not ("" or false);

    // The library's formatter writes 64-bit numbers as strings, which the REST API refuses.
    private static byte[] Serialize(IMessage message, IEnumerable<FieldDescriptor> fields)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
            WriteObject(json, message, fields);
        return buffer.WrittenSpan.ToArray();
    }

    private static void WriteObject(Utf8JsonWriter json, IMessage message, IEnumerable<FieldDescriptor> fields)
    {
        json.WriteStartObject();
        foreach (var field in fields.Where(field => IsSet(field, message)))
        {
            json.WritePropertyName(field.JsonName);
            WriteValue(json, field.Accessor.GetValue(message));
        }

        json.WriteEndObject();
    }

    private static void WriteValue(Utf8JsonWriter json, object value)
    {
        switch (value)
        {
            case string text:
                json.WriteStringValue(text);
                break;
            case ByteString bytes:
                json.WriteBase64StringValue(bytes.Span);
                break;
            case IMessage message:
                WriteObject(json, message, message.Descriptor.Fields.InFieldNumberOrder());
                break;
            case IDictionary<string, string> map:
                json.WriteStartObject();
                foreach (var (key, text) in map)
                    json.WriteString(key, text);
                json.WriteEndObject();
                break;
            case IList list:
                json.WriteStartArray();
                foreach (var item in list)
                    WriteValue(json, item);
                json.WriteEndArray();
                break;
            case double number when !double.IsFinite(number):
                throw new RpcException(
                    new Status(StatusCode.InvalidArgument, $"{Format(number)} is not a valid amount.")
                );
            default:
                json.WriteRawValue(Format(value));
                break;
        }
    }
}
