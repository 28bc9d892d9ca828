using Gantry.Nodes.Replication;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Store.Etcd;
using Grpc.Core;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>Gives one node's process its member of the <see cref="SimulatedEtcd"/>.</summary>
/// <param name="watchDisk">Returns a token that is cancelled when the disk is full. etcd exits if it cannot write.</param>
internal sealed class SimulatedEtcdProgram(
    SimulatedEtcd etcd,
    SimulatedTransport host,
    Func<CancellationToken> watchDisk
) : IEtcdProgram
{
    public string? FindBinary(ReplicationSettings settings, string dataDirectory) => "etcd";

    public EtcdSettings GetClientSettings(ManagerFolder folder, TimeSpan timeout) =>
        EtcdSettings.FromSocket(folder.GetPath(ManagerFolder.SocketName), timeout) with
        {
            Invoker = new Invoker(request => etcd.Serve(folder, request)),
        };

    public Task<bool> CanConnectAsync(Uri peer, CancellationToken ct) => Task.FromResult(peer.Host != etcd.BehindNat);

    public async Task<string?> RunAsync(EtcdLaunch launch, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, watchDisk());
        if (!ending.IsCancellationRequested)
            await etcd.RunAsync(launch, host, ending.Token);
        return ct.IsCancellationRequested ? "killed" : "no space left on device";
    }

    private sealed class Invoker(Func<object, object> serve) : CallInvoker
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options,
            TRequest request
        ) =>
            new(
                Task.Run(() => (TResponse)serve(request)),
                Task.FromResult(Metadata.Empty),
                () => Status.DefaultSuccess,
                () => Metadata.Empty,
                () => { }
            );

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options,
            TRequest request
        ) => throw new NotSupportedException();

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options,
            TRequest request
        ) => throw new NotSupportedException();

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options
        ) => throw new NotSupportedException();

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options
        ) => throw new NotSupportedException();
    }
}
