namespace Gantry.Web.Client;

/// <summary>Compose files to start from.</summary>
/// <param name="Name">The label of the template's button.</param>
public sealed record ComposeStarterTemplate(string Name, string Text)
{
    public static IReadOnlyList<ComposeStarterTemplate> All { get; } =
    [
        new(
            "Web server",
            """
            services:
              web:
                image: nginx:1.29
                ports: ["8080:80"]
                deploy: {replicas: 2}

            """
        ),
        new(
            "App with database",
            """
            services:
              app:
                image: example/app:1.0      # your image
                ports: ["8080:8080"]
                environment:
                  DATABASE_URL: postgres://app@db/app
                depends_on:
                  db: {condition: service_healthy}
              db:
                image: postgres:18
                environment:
                  POSTGRES_USER: app
                  POSTGRES_HOST_AUTH_METHOD: trust      # only its own stack reaches it
                volumes: ["data:/var/lib/postgresql"]
                healthcheck:
                  test: pg_isready -U app
                  interval: 5s
            volumes:
              data:

            """
        ),
        new(
            "Job by schedule",
            """
            services:
              cleanup:
                image: busybox:1.36
                command: date
                x-gantry:
                  cron: {schedule: "0 3 * * *", timezone: Europe/Berlin}

            """
        ),
        new(
            "Website with HTTPS",
            """
            services:
              site:
                image: nginx:1.29
                deploy: {replicas: 2}
                x-gantry:
                  ingress:
                    host: www.example.com      # leads to your nodes
                    port: 80
                    tls: auto

            """
        ),
    ];
}
