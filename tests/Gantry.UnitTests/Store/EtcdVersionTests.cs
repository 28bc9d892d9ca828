using System.Net;
using Etcdserverpb;
using Gantry.Manager.Crypto;
using Gantry.Model.Conditions;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Sqlite;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Worker.Docker;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Store;

/// <summary>A real etcd that reports another version.</summary>
public sealed class EtcdVersionTests(EtcdCluster etcd) : IClassFixture<EtcdCluster>, IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-");
    private readonly VersionInterceptor _reported = new();
    private GrpcChannel? _channel;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _channel?.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_new_cluster_refuses_etcd_3_4_and_starts_after_its_upgrade()
    {
        var settings = CreateSettings();

        var refusal = await Assert.ThrowsAsync<StoreOpenException>(() => OpenAsync(settings));
        _reported.Version = "3.5.16";
        await using var store = await OpenAsync(settings);

        Assert.Contains("runs etcd 3.4.23", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_with_nodes_starts_on_etcd_3_4_and_has_a_condition_until_the_upgrade()
    {
        var settings = CreateSettings();
        await using (var rig = await ApiRig.StartAsync())
            await SqliteBackend.ImportAsync(settings.StorePath, rig.Store.Current, [], Ct);
        await using var store = await OpenAsync(settings);
        var versions = new EtcdVersionProbe(settings.Etcd!, TimeProvider.System);

        Assert.True(await HasConditionAsync());
        _reported.Version = "3.5.16";
        Assert.False(await HasConditionAsync());

        async Task<bool> HasConditionAsync()
        {
            await versions.RefreshAsync(Ct);
            var seen = new ManagerObservations(TimeProvider.System.GetUtcNow(), [])
            {
                EtcdVersionProblem = versions.Problem,
            };
            return ClusterConditions
                .Derive(store.Current, seen)
                .Exists(found => found.Type == ConditionType.EtcdOutdated);
        }
    }

    private Task<StateStore> OpenAsync(ServerSettings settings) =>
        new StoreOpener(settings, TimeProvider.System, NullLoggerFactory.Instance).OpenAsync(
            EncryptionKeyStore.FromDataDirectory(_folder.FullName),
            Ct
        );

    private ServerSettings CreateSettings()
    {
        var real = etcd.CreateSettings();
        _channel = GrpcChannel.ForAddress(real.Endpoints[0]);
        var unused = new IPEndPoint(IPAddress.Loopback, 0);
        return new ServerSettings(
            _folder.FullName,
            "",
            new EngineAddress("/unused"),
            unused,
            unused,
            "127.0.0.1",
            "one",
            null,
            0
        )
        {
            Etcd = real with { Invoker = _channel.Intercept(_reported) },
        };
    }

    private sealed class VersionInterceptor : Interceptor
    {
        public string Version { get; set; } = "3.4.23";

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation
        )
        {
            var call = continuation(request, context);
            return new(ReplaceAsync(call), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
        }

        private async Task<T> ReplaceAsync<T>(AsyncUnaryCall<T> call)
        {
            var response = await call;
            if (response is StatusResponse status)
                status.Version = Version;
            return response;
        }
    }
}
