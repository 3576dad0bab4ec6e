# Silo__Role decides whether it is a silo, a gateway or both. What belongs to a rollup, its keys above all, is mounted and never in here.
FROM node:26-bookworm-slim AS dashboard
WORKDIR /source
COPY Gateway/Status/status.openapi.json Gateway/Status/
COPY dashboard/package.json dashboard/package-lock.json dashboard/
RUN cd dashboard && npm ci --no-audit --no-fund
COPY dashboard dashboard
RUN cd dashboard && npm run -s build

# The second prover shares nothing with the node, so it has an image of its own: docker build --target prover.
FROM node:26-bookworm-slim AS prover
WORKDIR /program
COPY clients/prover .
RUN npm ci --no-audit --no-fund && npm run -s build && npm prune --omit=dev
USER node
ENTRYPOINT ["node", "/program/dist/cli.js"]

FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
RUN apt-get update \
    && apt-get install -y --no-install-recommends gcc libc6-dev nodejs npm \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY scripts scripts
COPY native native
RUN native/build.sh
COPY . .
COPY --from=dashboard /source/dashboard/dist dashboard/dist
# The command line is in the image for what a cluster needs once, such as its tables.
RUN dotnet publish Host -c Release -o /program && dotnet publish Cli -c Release -o /program

FROM node:26-bookworm-slim AS anvil
WORKDIR /source
COPY contracts/package.json contracts/package-lock.json ./
RUN npm ci --omit=dev --no-audit --no-fund && install node_modules/@foundry-rs/anvil-*/bin/anvil /anvil

# A chain for tests: docker build --target dev. Only this image has an L1, so no other starts one by mistake.
FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS dev
RUN apt-get update \
    && apt-get install -y --no-install-recommends libgmp10 \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /program
COPY --from=build /program .
COPY --from=anvil /anvil .
USER app
EXPOSE 8080
ENTRYPOINT ["dotnet", "preconf-cloud.dll", "--dev", "--listen", "http://0.0.0.0:8080"]

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS program
RUN apt-get update \
    && apt-get install -y --no-install-recommends libgmp10 \
    && rm -rf /var/lib/apt/lists/*
RUN install -d -o app -g app /data
WORKDIR /program
COPY --from=build /program .
USER app
# As scripts/common.sh does, and for its reason: a youngest generation of 64 MiB.
ENV DOTNET_GCgen0size=4000000
EXPOSE 8080 11111 30000
STOPSIGNAL SIGTERM
ENTRYPOINT ["dotnet", "preconf-cloud.dll"]
CMD ["--data", "/data", "--listen", "http://0.0.0.0:8080"]
