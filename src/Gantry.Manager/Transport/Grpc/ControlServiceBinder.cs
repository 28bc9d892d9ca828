using Gantry.Proto.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;

namespace Gantry.Manager.Transport.Grpc;

/// <summary>Binds each method of <c>control.proto</c> to the adapter.</summary>
internal sealed class ControlServiceBinder : IServiceMethodProvider<ControlServiceAdapter>
{
    public static ServiceDescriptor Service => ControlReflection.Descriptor.Services[0];

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<ControlServiceAdapter> context)
    {
        foreach (var method in Service.Methods)
        {
            if (method.IsServerStreaming)
                context.AddServerStreamingMethod(
                    Describe(method, MethodType.ServerStreaming),
                    [method],
                    (adapter, request, responses, call) => adapter.StreamAsync(method, request, responses, call)
                );
            else
                context.AddUnaryMethod(Describe(method, MethodType.Unary), [method], (adapter, request, call) =>
                    adapter.CallAsync(method, request, call)
                );
        }
    }

    // The adapter encodes the responses itself.
    private static Method<IMessage, byte[]> Describe(MethodDescriptor method, MethodType type) =>
        new(
            type,
            Service.FullName,
            method.Name,
            Marshallers.Create(message => message.ToByteArray(), method.InputType.Parser.ParseFrom),
            Marshallers.Create(encoded => encoded, encoded => encoded)
        );
}
