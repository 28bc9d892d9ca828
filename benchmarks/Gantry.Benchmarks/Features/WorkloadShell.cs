using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Features;

/// <summary>Runs scripts as a user of a server and its worker. Services run on the server, where the peers run too.</summary>
internal sealed class WorkloadShell(LabCluster cluster, int size, TimeProvider time)
{
    /// <summary>What each script can call. Files are those of the programs on this machine.</summary>
    private const string Functions = """
        compose() { docker-compose-5.5.1 -p reference "$@"; }
        rest() { curl -fsS --unix-socket "${GANTRY_HOST#unix://}" "http://gantry/v1/$1"; }
        engine() { curl -fsS --unix-socket "${DOCKER_HOST#unix://}" "http://docker/$1"; }
        grpc() { grpcurl -protoset api.protoset -cacert "$CA" -H "authorization: Bearer $(<token)" -d "$2" "$API" "gantry.v1.ControlService/$1"; }
        up() { gantry up --yes; docker ps -qf name=app-web >id; }
        service() { echo "  $1: {image: 'busybox:1.36', command: sleep 1d, stop_signal: SIGKILL, $2}"; }
        project() { echo 'name: app'; echo 'services:'; cat; }
        copy_files() {
          local round=0 have=0
          find /usr/share /usr/lib /usr/include -type f -size -16 -name '*.*' | sort >all
          while [ $have -lt "$N" ]; do
            mkdir -p files/$((++round))
            head -n $((N - have)) all | tar -cT - 2>/dev/null | tar -xC files/$round
            have=$(find files -type f | wc -l)
          done
        }
        deploy_volume() {
          { service web "volumes: [data:/data], x-gantry: {backup: {schedule: 'off'} }" | project; echo 'volumes: {data: }'; } >compose.yaml
          up; tar -cC files . | gantry exec -T web tar -xC /data
        }
        """;

    private const string Connect = """
        gantry token create bench --role admin >token
        grpcurl -cacert "$CA" -H "authorization: Bearer $(<token)" -protoset-out api.protoset "$API" describe >/dev/null
        gantry node cordon "$WORKER"
        """;

    private readonly GantryCommand _command = new(cluster.ClientFolder)
    {
        Network = cluster.ServerMachine.Network,
        ["N"] = $"{size}",
        ["GANTRY_HOST"] = $"unix://{cluster.Server.SocketPath}",
        ["DOCKER_HOST"] = $"unix://{cluster.ServerMachine.Engine.SocketPath}",
        ["API"] = $"{cluster.ServerMachine.Address}:4000",
        ["CA"] = $"{cluster.Server.DataDirectory}/keys/ca.pem",
        ["SERVER"] = cluster.ServerMachine.Name,
        ["WORKER"] = cluster.Workers[0].Machine.Name,
    };

    public async Task SetUpAsync(string script, CancellationToken ct)
    {
        await cluster.AllowLateHeartbeatsAsync(ct);
        await TimeAsync($"{Connect}\n{script}", ct);
    }

    /// <returns>Seconds.</returns>
    /// <exception cref="InvalidOperationException">A command has failed.</exception>
    public async Task<double> TimeAsync(string script, CancellationToken ct)
    {
        var start = time.GetTimestamp();
        var outcome = await _command.RunScriptAsync($"{Functions}\n{script}", ct);
        return outcome.ExitCode == 0
            ? time.GetElapsedTime(start).TotalSeconds
            : throw new InvalidOperationException($"{script}\n{outcome}");
    }
}
