using System.Text.Json.Nodes;
using Gantry.Model.Backups;
using Gantry.Model.Provisioning;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Data.S3;

/// <summary>Writes the compose file of an S3 store. Pure.</summary>
internal static class S3StackFile
{
    public const string Service = "s3";

    // MinIO removed its images from Docker Hub in September 2026.
    private const string MinIOImage = "quay.io/minio/minio:RELEASE.2025-01-20T14-49-07Z";
    private const string SeaweedFSImage = "chrislusf/seaweedfs:4.18";

    // /ready answers 200 even without a usable drive.
    private const string MinIO = """
            entrypoint: [minio]
            command: [server, /data, --address, ":9000"]
            environment: {MINIO_BROWSER: "off", MINIO_UPDATE: "off"}
            x-gantry:
              secret_env: {MINIO_ROOT_USER: access-key, MINIO_ROOT_PASSWORD: secret-key}
              probe: {http: {port: 9000, path: /minio/health/cluster}, start_period: 1m}
        """;

    // Its master, volume server and filer have no authentication, so they listen only inside the container. Each bucket
    // needs several of its volumes, so the defaults of 8 volumes of 30 GB would be used up by the second bucket.
    private const string SeaweedFS = """
            entrypoint: [weed]
            command:
              [server, -dir=/data, -ip=127.0.0.1, -master.volumeSizeLimitMB=1024, -volume.max=0,
               -s3, -s3.ip.bind=0.0.0.0, -s3.port=9000, -s3.port.iceberg=0]
            stop_grace_period: 30s
            x-gantry:
              secret_env: {AWS_ACCESS_KEY_ID: access-key, AWS_SECRET_ACCESS_KEY: secret-key}
              probe: {http: {port: 9000, path: /healthz}, start_period: 2m}
        """;

    /// <summary>The keys are variables of the bundle, so the file itself contains no secret.</summary>
    public static Bundle Create(S3StoreOptions options, string node, S3Credentials key)
    {
        var isMinIO = options.Type == S3StoreOptions.MinIO;

        // The volume is named after the type, so that neither program ever opens the kept data of the other.
        var file = $$"""
            services:
              {{Service}}:
                image: {{JsonValue.Create(options.Image ?? (isMinIO ? MinIOImage : SeaweedFSImage)).ToJsonString()}}
            {{(isMinIO ? MinIO : SeaweedFS)}}
                ports: ["127.0.0.1:{{options.Port}}:9000"]
                volumes: ["{{options.Type}}:/data"]
                deploy:
                  placement: {constraints: ["node.name=={{node}}"]}
            volumes:
              {{options.Type}}:
            secrets:
              access-key: {environment: ACCESS_KEY}
              secret-key: {environment: SECRET_KEY}

            """;
        return new Bundle(
            [new BundleFile("compose.yaml", file)],
            [],
            new Dictionary<string, string> { ["ACCESS_KEY"] = key.AccessKeyId, ["SECRET_KEY"] = key.SecretAccessKey },
            []
        );
    }
}
