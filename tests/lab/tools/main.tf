terraform {
  required_providers {
    docker = { source = "registry.terraform.io/hashicorp/docker" } # its name in conda-forge's package
  }
}

provider "docker" { host = "unix:///var/run/docker.sock" }

variable "text" { type = string }

resource "docker_network" "net" {
  name       = "tf"
  driver     = "overlay"
  attachable = true
}

resource "docker_secret" "key" {
  name = "tf-key"
  data = base64encode("key")
}

resource "docker_config" "page" {
  name = "tf-page-${var.text}"
  data = base64encode(var.text)
  lifecycle { create_before_destroy = true }
}

resource "docker_service" "web" {
  name = "tf-web"
  task_spec {
    container_spec {
      image = "lab/box:latest"
      configs {
        config_id   = docker_config.page.id
        config_name = docker_config.page.name
        file_name   = "/www/version"
      }
      secrets {
        secret_id   = docker_secret.key.id
        secret_name = docker_secret.key.name
        file_name   = "/run/secrets/key"
      }
    }
    networks_advanced { id = docker_network.net.id }
  }
  mode {
    replicated { replicas = 2 }
  }
  converge_config {
    delay   = "1s"
    timeout = "5m"
  }
}

resource "docker_container" "client" {
  name  = "tf-client"
  image = "lab/box:latest"
  networks_advanced { name = docker_network.net.name }
  lifecycle { ignore_changes = [image] } # the provider stores the image's id
}
